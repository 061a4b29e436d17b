"""Fills Oscar's catalogue with its own importer, and computes search pages with its ORM, settings and price strategy."""

import csv
import logging
import random
import tempfile
from collections import Counter

from django.conf import settings
from django.core.paginator import Paginator
from django.db.models import F, Min, Q
from django.db.models.functions import Collate
from oscar.apps.catalogue.models import Product
from oscar.apps.partner.importers import CatalogueImporter
from oscar.apps.partner.strategy import Selector
from oscar.apps.search.forms import SearchForm

WORDS = "garden kitchen history python voyage winter mountain silver harbour dragon island orchestra lantern café".split()
PRICES = ["0.00", "4.99", "19.99", "20.00", "27.50", "39.99", "40.00", "59.99", "60.00", "125.00"]
# Oscar writes a band as "[20 TO 40]". Here it excludes its upper bound, so that no product is in two bands.
BOUNDS = [int(query[1:].split()[0]) for _, query in settings.OSCAR_SEARCH_FACETS["queries"]["price_range"]["queries"]]

# What a visitor types, the words that it means, the choice under "Sort by", the ticked types, and the ticked band.
SEARCHES = [
    ("", [], SearchForm.NEWEST, [], None),
    ("", [], SearchForm.TOP_RATED, ["Book"], None),
    ("garden", ["garden"], SearchForm.RELEVANCY, [], None),
    ("Dragons", ["dragon"], SearchForm.PRICE_LOW_TO_HIGH, [], None),
    ("cafe", ["café"], SearchForm.PRICE_HIGH_TO_LOW, ["Book", "Film"], None),
    ("pyhton", ["python"], SearchForm.RELEVANCY, [], None),
    ("mountian wintr", ["mountain", "winter"], SearchForm.TITLE_A_TO_Z, [], None),
    ("orkhestar", ["orchestra"], SearchForm.TITLE_Z_TO_A, [], 1),
    ("silver", ["silver"], SearchForm.NEWEST, ["Game"], 0),
    ("9780000000123", ["9780000000123"], SearchForm.RELEVANCY, [], None),
]


def catalogue():
    """Imports 300 products, of which some have no price, no rating, or are not public."""
    rng = random.Random(1)
    with tempfile.NamedTemporaryFile("w", encoding="utf-8", newline="") as file:
        for n in range(300):
            words = rng.sample(WORDS, 6)
            upc = str(9780000000000 + n)
            row = [rng.choice(["Book", "Book", "Film", "Game"]), "Shop > New", upc, " ".join(words[:2]).title(), " ".join(words[2:])]
            csv.writer(file).writerow(row + (["Publisher", upc, rng.choice(PRICES), 5] if n % 15 else []))
        file.flush()
        CatalogueImporter(logging.getLogger()).handle(file.name)
    Product.objects.filter(upc__endswith="7").update(is_public=False)
    Product.objects.filter(upc__regex="[1-5]$").update(rating=F("id") % 5 + 1)
    return {"searches": [search(*one) for one in SEARCHES]}


def search(text, words, sort_by, classes, band):
    """Returns the parameters of a search, and what its pages must show."""
    found = Product.objects.browsable().annotate(price=Min("stockrecords__price"))
    for word in words:
        found = found.filter(Q(title__icontains=word) | Q(description__icontains=word) | Q(upc=word))
    parameters = {
        "text": [text] if text else [],
        "size": [str(settings.OSCAR_PRODUCTS_PER_PAGE)],
        "facets": ["product_class"],
        "ranges": ["price:" + ",".join(map(str, BOUNDS))],
        "ignore_own_filter": ["product_class,price"],
        "filter": [],
    }
    of_class = in_band = Q()
    if classes:
        of_class = Q(product_class__name__in=classes)
        parameters["filter"].append("product_class:" + ",".join(classes))
    if band is not None:
        in_band = Q(price__gte=BOUNDS[band], price__lt=BOUNDS[band + 1])
        parameters["filter"].append(f"price>={BOUNDS[band]} price<{BOUNDS[band + 1]}")
    hits = found.filter(of_class, in_band)
    prices = [Selector().strategy().fetch_for_product(product).price.excl_tax for product in found.filter(of_class)]
    bands = Counter(sum(price >= bound for bound in BOUNDS) for price in prices if price is not None)
    types = Counter(product.get_product_class().name for product in found.filter(in_band))
    result = {
        "parameters": parameters,
        "total": hits.count(),
        "bands": [bands[i] for i in range(len(BOUNDS) + 1)],
        "classes": [f"{name} {count}" for name, count in sorted(types.items(), key=lambda item: (-item[1], item[0]))],
    }
    if sort_by == SearchForm.RELEVANCY:  # a word in the title weighs more than one in the description
        in_title = Q(title__icontains=words[0]) | Q(upc=words[0])
        return result | {"ranks": [ids(hits.filter(in_title)), ids(hits.exclude(in_title))]}
    key = SearchForm.SORT_BY_MAP[sort_by].removesuffix("_exact")
    parameters["sort"] = [key + ",id"]
    field = Collate("title", "C") if key.endswith("title") else F(key.lstrip("-"))
    order = field.desc(nulls_last=True) if key.startswith("-") else field.asc(nulls_last=True)
    return result | {"pages": [ids(page) for page in Paginator(hits.order_by(order, "id"), settings.OSCAR_PRODUCTS_PER_PAGE)]}


def ids(products):
    return [str(product.id) for product in products]
