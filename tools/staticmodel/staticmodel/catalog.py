"""Prepares the model for a large catalog: learns the wishes a second time, among the real MCP packages, and averages both
results. It also writes kinds.bin, the kinds of servers that the hub moves queries and descriptions toward.

    python -m staticmodel.catalog BASE WISHES FOLDER --summaries pypi.tsv --summaries npm.tsv
"""

import argparse
import os
import re

import numpy as np
import torch
import torch.nn.functional as F

from . import corpus, golden, pack, wishes

PLAIN = 4  # how often a plain wish is shown in an epoch: there are few of them
NEIGHBOURS, NEAR = 10, 0.55  # so many packages can stand in for a description, from this cosine on
DESCRIBED = 0.5  # weight of the description of a kind, beside its wishes, in what a query is compared with


def packages(lists):
    """Name and summary of every package that names MCP, also of those that say nothing: no wish may find them."""
    out = []
    for path in lists:
        with open(path, encoding="utf-8", errors="replace") as f:
            rows = [line.rstrip("\n").split("\t") for line in f if "mcp" in line.lower()]
        out += [re.sub(r"[-_.]", " ", cells[0].split("/")[-1]) + ". " + cells[-1] for cells in rows]
    return out


def typed(wish):
    """The hub removes the punctuation of a query."""
    return " ".join(re.findall(r"\w+", wish))


def embed(ids, table):
    """Unit vectors of rows of tokens. The last row of the table is for places without a token."""
    used = ids < len(table) - 1
    counts = used.sum(1)
    return F.normalize(F.embedding_bag(ids[used], table, counts.cumsum(0) - counts, mode="sum") + 1e-8)


def neighbours(described, count, tables):
    """Cosines and places of the packages nearest to each of the first count texts, by all tables together."""
    views = [embed(described, t) for t in tables]
    both = F.normalize(torch.cat([v - v[count:].mean(0) for v in views], 1))
    found = [(part @ both[count:].T).topk(NEIGHBOURS) for part in both[:count].split(1000)]
    return torch.cat([f.values for f in found]), torch.cat([f.indices for f in found]) + count


def learn(base, first, pairs, real, epochs=4, rate=0.014, batch=1024, others=1000, heat=0.07, pull=0.08, keep=3.0, back=0.3, left_out=0.15):
    """As wishes.learn, but the wrong answers are mostly real packages, and half of the time so is the right one."""
    torch.manual_seed(corpus.SEED)
    docs = sorted({d for _, about in pairs for d in about})
    number = {d: i for i, d in enumerate(docs)}
    right = torch.tensor([([number[d] for d in about] * 8)[:8] for _, about in pairs])
    asked, described, held = (base.tokens(t, wishes.DESCRIPTION) for t in ([typed(w) for w, _ in pairs], docs + real, wishes.kept(pairs)))
    before, held_at = embed(described, base.start), embed(held, base.start)
    cosines, places = neighbours(described, len(docs), [first.start, base.start])
    table = base.start.clone().requires_grad_()
    adam = torch.optim.Adam([table], lr=rate, betas=(0.9, 0.99), fused=True)
    steps, own = len(pairs) // batch, torch.arange(batch)
    schedule = torch.optim.lr_scheduler.LambdaLR(adam, lambda done: 1 - done / (epochs * steps))
    for epoch in range(epochs):
        for part in torch.randperm(len(pairs))[: steps * batch].split(batch):
            ids = asked[part].masked_fill(torch.rand(batch, wishes.DESCRIPTION) < left_out, base.count)
            wanted, k = right[part, torch.randint(8, (batch,))], torch.randint(NEIGHBOURS, (batch,))
            answers = torch.where((torch.rand(batch) < 0.5) & (cosines[wanted, k] > NEAR), places[wanted, k], wanted)
            shown, some = torch.cat([answers, torch.randint(len(described), (others,))]), torch.randint(len(held), (batch,))
            q, d, kept = embed(torch.cat([ids, described[shown], held[some]]), table).split([batch, len(shown), batch])
            alike = (before[wanted] @ before[shown].T > wishes.SAME).fill_diagonal_(False)
            near = (q / heat @ d.T).masked_fill(alike, -1e4)
            loss = F.cross_entropy(near, own) + back * F.cross_entropy(near[:, :batch].T, own) + keep * (1 - (kept * held_at[some]).sum(1)).mean()
            adam.zero_grad()
            loss.backward()
            seen = ids[ids < base.count]
            table.grad.index_add_(0, seen, (table.detach()[seen] - base.start[seen]) * pull / batch)
            adam.step()
            schedule.step()
        print(f"  epoch {epoch + 1}/{epochs}: {loss.item():.3f}", flush=True)
    return table.detach()


def kind_vectors(learner, table, kinds):
    """Two rows for each kind: how people ask for it, and how it is described."""
    rows = []
    for about, said in kinds:
        v = embed(learner.tokens([about] + [typed(w) for w in said], 2 * wishes.DESCRIPTION), table)
        rows += [F.normalize(v[1:].mean(0), dim=0) + DESCRIBED * v[0], v[0]]
    return np.stack(rows)


def main():
    here = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
    p = argparse.ArgumentParser(prog="staticmodel.catalog", description=__doc__)
    p.add_argument("base", help="model of python -m staticmodel")
    p.add_argument("wishes", help="model of python -m staticmodel.wishes")
    p.add_argument("folder", help="internal/hub/search/embed, for model.bin, kinds.bin and the golden files")
    p.add_argument("--summaries", action="append", required=True, help="list of packages, as for python -m staticmodel; may be repeated")
    cfg = p.parse_args()
    base, first = (wishes.learner(path) for path in (cfg.base, cfg.wishes))
    pairs = wishes.pairs(here, cfg.summaries) + PLAIN * wishes.kinds(f"{here}/wishes/plain.txt")
    table = (first.start + learn(base, first, pairs, packages(cfg.summaries))) / 2
    name, model = f"{wishes.NAME}-{wishes.DIMS}", f"{cfg.folder}/model.bin"
    print(pack.write(model, pack.read(cfg.base)[0], table[:-1].numpy(), name), "bytes")
    rows = kind_vectors(base, table, [k for f in ("kinds", "concepts", "plain") for k in wishes.read(f"{here}/wishes/{f}.txt")])
    print(pack.write(f"{cfg.folder}/kinds.bin", [str(i) for i in range(len(rows))], rows, "kinds"), "bytes")
    with open(f"{here}/queries.txt", encoding="utf-8") as f:
        golden.write(f"{cfg.folder}/testdata", base.tok, model, f.read().splitlines()[:5])


if __name__ == "__main__":
    main()
