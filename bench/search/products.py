#!/usr/bin/env python3
"""Asks a hub for each product in products.tsv, and lists those for which the maker's server is not first."""
import json
import pathlib
import sys
import urllib.parse
import urllib.request


def first_result(hub, product):
    """Returns the name of the first result, and then those of the other entries for its package."""
    with urllib.request.urlopen(f"{hub}/api/v1/search?q={urllib.parse.quote(product)}", timeout=60) as answer:
        servers = json.load(answer)["servers"]
    if not servers:
        return ["nothing"]
    return [servers[0]["name"]] + [other["name"] for other in servers[0].get("alsoListed", [])]


def main(hub):
    lines = pathlib.Path(__file__).with_name("products.tsv").read_text().splitlines()
    rows = [line.split("\t") for line in lines if not line.startswith("#")]
    present = [(product, names.split()) for product, names in rows if names != "-"]
    missed = 0
    for product, names in present:
        found = first_result(hub, product)
        if found[0] not in names:
            missed += 1
            merged = " (the same package)" if set(found) & set(names) else ""
            print(f"{product}: {found[0]}{merged}, want {' or '.join(names)}")
    print(f"the maker's server is first for {len(present) - missed} of {len(present)} products; the catalogs have none for {len(rows) - len(present)}")
    return 1 if missed else 0


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit("usage: products.py HUB_URL")
    sys.exit(main(sys.argv[1].rstrip("/")))
