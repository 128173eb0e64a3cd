"""Find what each page of a PDF has become in a new version of it.

A match is *sure* if only those two pages have their picture, or if they share most of their words, and clearly more
than either shares with another page. A shown page whose picture changed may have taken over part of a left-out page. So
it's never sure if it's the nearest shown page on either side of one, or if it gained a word that one has.
"""

import re
from collections import Counter
from collections.abc import Iterator, Sequence, Set
from itertools import count
from typing import NamedTuple

from webapp.classroom.slides.page_ranges import Page
from webapp.util.scheduling import yield_to_others

# Two pages' *share* is the part of their words that both have, from 0 to 1.
MIN_SHARE = 0.3
SURE_SHARE = 0.6
SURE_LEAD = 0.1
ORDER_WEIGHT = 0.05  # Among pages that are alike, the shares of the pages around them decide.
WORD = re.compile(r"\w+")

Words = dict[int, set[str]]
Shares = dict[int, dict[int, float]]


class Match(NamedTuple):
    """The number of a page's likeliest successor. It `is_fallback` if no new page was paired with the page."""

    number: int
    is_sure: bool = False
    is_fallback: bool = False


def match(old: Sequence[Page], new: Sequence[Page], left_out: Set[int]) -> dict[int, Match]:
    """Return a match for each old page, by its number. No two sure matches have the same new page."""
    old_words, new_words = _read_words(old), _read_words(new)
    shares = _measure_shares(old_words, new_words)
    matches = _match_words(shares, _match_pictures(old, new))
    for number, row in shares.items():
        if number not in matches:
            likest = max(row, key=row.__getitem__)
            following = matches.get(number - 1, Match(0)).number + 1
            guess = likest if row[likest] >= MIN_SHARE else min(following, len(new))
            matches[number] = Match(guess, is_fallback=True)

    return matches | {n: matches[n]._replace(is_sure=False) for n in _find_possible_leaks(old, new, left_out, matches)}


def _find_possible_leaks(
    old: Sequence[Page], new: Sequence[Page], left_out: Set[int], matches: dict[int, Match]
) -> Iterator[int]:
    """Yield the shown pages whose successors may have part of a left-out page."""
    successors = {number: new[each.number - 1] for number, each in matches.items()}
    gains = {number: _count_words(page) - _count_words(old[number - 1]) for number, page in successors.items()}
    page_counts = Counter(word for gained in gains.values() for word in gained)
    new_footer = Counter(word for word, page_count in page_counts.items() if _is_most(page_count, old))
    for number in left_out:  # An answer such as "True" can also come to most pages, but not to the page that it left.
        new_footer &= gains[number]
    left_out_words = {word for number in left_out for word in _count_words(old[number - 1])}
    for number in matches.keys() - left_out:
        has_changed = successors[number].image_id != old[number - 1].image_id
        is_neighbor = number - 1 in left_out or number + 1 in left_out
        if has_changed and (is_neighbor or left_out_words.intersection(gains[number] - new_footer)):
            yield number


def _is_most(page_count: int, pages: Sequence[Page]) -> bool:
    return page_count > max(len(pages) / 2, 2)


def _count_words(page: Page) -> Counter[str]:
    """Count all of a page's words and numbers. An answer may repeat an option, or look like a page number."""
    yield_to_others()
    return Counter(WORD.findall(page.text.casefold()))


def _match_pictures(old: Sequence[Page], new: Sequence[Page]) -> dict[int, Match]:
    ours, theirs = [page.image_id for page in old], [page.image_id for page in new]
    if ours == theirs:
        return {number: Match(number, is_sure=True) for number in range(1, len(ours) + 1)}
    return {
        number: Match(theirs.index(picture) + 1, is_sure=True)
        for number, picture in enumerate(ours, 1)
        if ours.count(picture) == theirs.count(picture) == 1
    }


def _match_words(shares: Shares, known: dict[int, Match]) -> dict[int, Match]:
    """Return the `known` matches, and those that come from pairing the other pages, the most alike first."""
    matches = dict(known)
    taken = {each.number for each in known.values()}
    # A page stays a rival until its own match is sure. Otherwise, one wrong guess would make the next one look sure.
    sure_old, sure_new = set(known), set(taken)
    for old, new in _rank_pairs(shares):
        if old in matches or new in taken:
            continue
        yield_to_others()
        rivals = [share for other, share in shares[old].items() if other != new and other not in sure_new]
        rivals += [row[new] for other, row in shares.items() if other != old and other not in sure_old]
        is_sure = shares[old][new] >= max(SURE_SHARE, max(rivals, default=0) + SURE_LEAD)
        matches[old] = Match(new, is_sure)
        taken.add(new)
        if is_sure:
            sure_old.add(old)
            sure_new.add(new)
    return matches


def _rank_pairs(shares: Shares) -> list[tuple[int, int]]:
    ranks = {}
    for old, row in shares.items():
        yield_to_others()
        before, after = shares.get(old - 1, {}), shares.get(old + 1, {})
        for new, share in row.items():
            if share >= MIN_SHARE:
                ranks[old, new] = share + ORDER_WEIGHT * (before.get(new - 1, 0) + after.get(new + 1, 0))
    return sorted(ranks, key=ranks.__getitem__, reverse=True)


def _measure_shares(old: Words, new: Words) -> Shares:
    """Return the share of every pair of pages, by the old page's number and then the new one's."""
    # A page becomes an integer with a bit for each word, because those are much faster to intersect than sets.
    bits = dict(zip(set().union(*old.values()) & set().union(*new.values()), count()))

    def encode(words: set[str]) -> int:
        yield_to_others()
        return sum(1 << bits[word] for word in words if word in bits)

    others = [(number, encode(words), len(words)) for number, words in new.items()]
    shares = {}
    for number, words in old.items():
        own = encode(words)
        shares[number] = {n: 2 * (own & other).bit_count() / (len(words) + size or 1) for n, other, size in others}
    return shares


def _read_words(pages: Sequence[Page]) -> Words:
    """Return each page's words by its number, without page numbers, and without footers: lines that most pages have."""
    texts = [_read_lines(page) for page in pages]
    counts = Counter(letters for lines in texts for letters in lines)
    footers = {letters for letters, page_count in counts.items() if _is_most(page_count, pages)}
    return {
        number: set().union(*(words for letters, words in lines.items() if letters and letters not in footers))
        for number, lines in enumerate(texts, 1)
    }


def _read_lines(page: Page) -> dict[str, set[str]]:
    """Return the words of a page's lines, by each line's letters."""
    yield_to_others()
    lines: dict[str, set[str]] = {}
    for line in page.text.casefold().split("\n"):
        lines.setdefault("".join(filter(str.isalpha, line)), set()).update(WORD.findall(line))
    return lines
