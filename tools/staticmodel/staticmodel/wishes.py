"""What people say when they want something: moves the model so that a wish in everyday words is near to what servers
that fulfil it say of themselves.

    python -m staticmodel.wishes BASE OUT --summaries pypi.tsv --summaries npm.tsv
"""

import argparse
import os
import re
import time

import torch
import torch.nn.functional as F

from . import corpus, pack, vocabulary

NAME = "static-wishes"
DIMS = 254  # the hub adds two of its own to each vector (internal/hub/search/hubness.go), and 256 fill whole words of memory
WORDS, DESCRIPTION = 24, 40  # tokens of a wish and of a description that are looked at
SAME = 0.6  # cosine from which on two descriptions are of the like: neither is wrong for the other's wishes


def read(path):
    """(what stands before "::", wishes) of each line of a file."""
    with open(path, encoding="utf-8") as f:
        lines = [line.split("::", 1) for line in f if "::" in line and not line.startswith("#")]
    return [(about.strip(), [w.strip() for w in wishes.split(";")]) for about, wishes in lines]


def kinds(path):
    """Pairs of (wish, descriptions) of a file of "description | description :: wish; wish"."""
    return [(w, [a.strip() for a in about.split("|")]) for about, wishes in read(path) for w in wishes]


def servers(path, lists):
    """The same of a file of "package :: wish; wish": the description is the name and summary in the lists of packages."""
    summary = {name: text for packages in lists for name, text in corpus.summaries(packages)}
    def spoken(name):
        return " ".join(re.split(r"[-_./@]+", re.sub("^(iflow|mseep|bach|mcpcn)-", "", name)))  # those copy others' servers
    return [(w, [f"{spoken(name)}. {summary[name]}"]) for name, wishes in read(path) if name in summary for w in wishes]


def concepts(path):
    """The same of internal/hub/search/concepts.txt, whose lines are "description: wish; wish"."""
    with open(path, encoding="utf-8") as f:
        lines = [line.split(":", 1) for line in f if ":" in line and not line.startswith("#")]
    return [(w.strip(), [about]) for about, wishes in lines for w in wishes.split(";")]


def kept(pairs):
    """Texts that must go on meaning what the teacher says: descriptions, pieces of them, and searches of few words."""
    texts = sorted({d for _, about in pairs for d in about})
    pieces = []
    for t in texts:
        words = t.split()
        if len(words) > 6:
            pieces += [" ".join(words[1:4]), " ".join(words[3:5]), words[4]]
    return texts + pieces + sorted({w for w, _ in pairs if len(w.split()) <= 3})


class Learner:
    """The token vectors as a start that stays and a change that is learned; the last row is for places without a token."""

    def __init__(self, tokens, vectors):
        self.tok, self.count = vocabulary.tokenizer(tokens), len(tokens)
        self.start = torch.cat([torch.tensor(vectors), torch.zeros(1, vectors.shape[1])])
        self.change = torch.zeros_like(self.start, requires_grad=True)

    def tokens(self, texts, most):
        out = torch.full((len(texts), most), self.count)
        for i, e in enumerate(self.tok.encode_batch(texts, add_special_tokens=False)):
            ids = [t for t in e.ids if t < self.count][:most]
            out[i, : len(ids)] = torch.tensor(ids, dtype=torch.long)
        return out

    def vectors(self, ids, learned=True):
        sums = F.embedding(ids, self.start).sum(1)
        if learned:
            sums = sums + F.embedding(ids, self.change, padding_idx=self.count).sum(1)
        return F.normalize(sums + 1e-8)


def learn(learner, pairs, epochs=4, rate=0.01, batch=512, others=1000, heat=0.07, pull=1.0, keep=5.0, back=0.3, left_out=0.15):
    """Each wish has to find its description among others, and (by a weight of back) each description its wish, so that none is
    near to everything. pull holds tokens at their start, keep holds the texts of kept()."""
    torch.manual_seed(corpus.SEED)
    docs = sorted({d for _, about in pairs for d in about})
    number = {d: i for i, d in enumerate(docs)}
    right = torch.tensor([([number[d] for d in about] * 8)[:8] for _, about in pairs])
    wishes, described, held = learner.tokens([w for w, _ in pairs], WORDS), learner.tokens(docs, DESCRIPTION), learner.tokens(kept(pairs), DESCRIPTION)
    with torch.no_grad():
        before, held_at = learner.vectors(described, learned=False), learner.vectors(held, learned=False)
    adam = torch.optim.Adam([learner.change], lr=rate, betas=(0.9, 0.99))
    steps, done, begun = epochs * (len(pairs) // batch), 0, time.time()
    for epoch in range(epochs):
        total = 0.0
        for part in torch.randperm(len(pairs))[: len(pairs) // batch * batch].split(batch):
            adam.param_groups[0]["lr"] = rate * (1 - done / steps)
            done += 1
            ids = wishes[part].masked_fill(torch.rand(batch, WORDS) < left_out, learner.count)
            asked = learner.vectors(ids)
            wanted = right[part, torch.randint(8, (batch,))]
            shown = torch.unique(torch.cat([wanted, torch.randint(len(docs), (others,))]))
            at = torch.searchsorted(shown, wanted)
            near = asked @ learner.vectors(described[shown]).T / heat
            alike = before[wanted] @ before[shown].T > SAME
            alike[torch.arange(batch), at] = False
            found = F.cross_entropy(near.masked_fill(alike, -1e9), at)
            alike = before[wanted] @ before[wanted].T > SAME
            alike.fill_diagonal_(False)
            loss = found + back * F.cross_entropy(near[:, at].T.masked_fill(alike, -1e9), torch.arange(batch))
            loss = loss + pull * F.embedding(ids, learner.change, padding_idx=learner.count).square().sum(-1).mean()
            some = torch.randint(len(held), (1024,))
            loss = loss + keep * (1 - (learner.vectors(held[some]) * held_at[some]).sum(1)).mean()
            adam.zero_grad()
            loss.backward()
            adam.step()
            total += found.item()
        print(f"  epoch {epoch + 1}/{epochs}: {total / (len(pairs) // batch):.3f}, {time.time() - begun:.0f} s", flush=True)
    return (learner.start + learner.change).detach().numpy()[:-1]


def learner(path):
    tokens, vectors = pack.read(path)
    return Learner(tokens, vectors[:, :DIMS].copy())  # the last ones say least


def pairs(here, lists):
    """The wishes of the concepts, the kinds and the servers, each with the descriptions that answer it."""
    out = concepts(f"{here}/../../internal/hub/search/concepts.txt")
    return out + kinds(f"{here}/wishes/concepts.txt") + kinds(f"{here}/wishes/kinds.txt") + servers(f"{here}/wishes/servers.txt", lists)


def main():
    here = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
    p = argparse.ArgumentParser(prog="staticmodel.wishes", description=__doc__)
    p.add_argument("base", help="model.bin of python -m staticmodel")
    p.add_argument("out")
    p.add_argument("--summaries", action="append", default=[], help="list of packages, as for python -m staticmodel; may be repeated")
    cfg = p.parse_args()
    with open(cfg.base, "rb") as f:
        if NAME.encode() in f.read(64):
            raise SystemExit(f"{cfg.base} has learned these wishes: give the model that python -m staticmodel made")
    vectors = learn(learner(cfg.base), pairs(here, cfg.summaries))
    print(pack.write(cfg.out, pack.read(cfg.base)[0], vectors, f"{NAME}-{DIMS}"), "bytes")


if __name__ == "__main__":
    main()
