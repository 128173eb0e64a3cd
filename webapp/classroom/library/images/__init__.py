"""A plan's images, among which are the pages of its PDFs.

Storing  image_store, images_on_disk, hidden_images
Finding  image_lookup, pdf_lookup
Showing  image_tags, image_access, image_copies
"""
