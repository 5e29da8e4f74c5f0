"""Tries larger public models on the built-in one: as teachers, and for expanding descriptions when they are indexed. It prints nDCG@10
of the graded queries, by vectors alone, and changes no file.

    python -m staticmodel.stronger ../../internal/hub/search/embed/model.bin --summaries pypi.tsv --summaries npm.tsv
"""

import argparse
import os
import random
import time
from collections.abc import Callable

import torch
import torch.nn.functional as F
from transformers import AutoModel, AutoModelForSequenceClassification, AutoTokenizer

from . import catalog, corpus, graded, wishes

# An encoder has the texts that it expects before a query and before a description.
ENCODERS = {"intfloat/e5-small-v2": ("query: ", "passage: "), "sentence-transformers/all-mpnet-base-v2": ("", "")}
CROSS_ENCODER = "cross-encoder/ms-marco-MiniLM-L6-v2"
CANDIDATES = 8  # A cross-encoder can only judge a few descriptions for each text, which the built-in model chooses.
WEIGHTS = (0.25, 0.5)

# A scorer tells how well each description answers each query. It may leave out all but the given candidates.
Scorer = Callable[[list[str], list[str], torch.Tensor], torch.Tensor]


def batched(lengths: list[int], compute: Callable[[list[int]], torch.Tensor]) -> torch.Tensor:
    """Computes texts of similar length together, which saves padding."""
    order = torch.tensor(lengths).argsort()
    with torch.no_grad():
        return torch.cat([compute(part.tolist()) for part in order.split(32)])[order.argsort()]


def encoder(path: str, prefixes: tuple[str, str]) -> Scorer:
    model, tokenizer = AutoModel.from_pretrained(path), AutoTokenizer.from_pretrained(path)
    known: dict[str, torch.Tensor] = {}

    def vectors(texts: list[str]) -> torch.Tensor:
        new = sorted(set(texts) - set(known))

        def compute(part: list[int]) -> torch.Tensor:
            batch = tokenizer([new[i] for i in part], padding=True, truncation=True, max_length=wishes.DESCRIPTION, return_tensors="pt")
            return F.normalize((model(**batch)[0] * batch["attention_mask"][..., None]).sum(1))

        if new:
            known.update(zip(new, batched([len(t) for t in new], compute), strict=True))
        return torch.stack([known[t] for t in texts])

    return lambda queries, docs, _: vectors([prefixes[0] + q for q in queries]) @ vectors([prefixes[1] + d for d in docs]).T


def cross_encoder(path: str) -> Scorer:
    model, tokenizer = AutoModelForSequenceClassification.from_pretrained(path), AutoTokenizer.from_pretrained(path)

    def score(queries: list[str], docs: list[str], candidates: torch.Tensor) -> torch.Tensor:
        pairs = [(q, docs[d]) for q, row in zip(queries, candidates.tolist(), strict=True) for d in row]

        def compute(part: list[int]) -> torch.Tensor:
            return model(**tokenizer([pairs[i] for i in part], padding=True, truncation=True, max_length=56, return_tensors="pt")).logits[:, 0]

        scores = batched([len(q) + len(d) for q, d in pairs], compute).view(candidates.shape)
        return torch.full((len(queries), len(docs)), -torch.inf).scatter(1, candidates, scores)

    return score


def shares(scores: torch.Tensor) -> torch.Tensor:
    """Turns each row into shares. The scales of the models differ, so the spread of the best candidates sets the sharpness."""
    return (scores / scores.topk(CANDIDATES).values.std(1, keepdim=True).clamp(min=1e-6)).softmax(1)


class Trial:
    """Holds the built-in model, the graded queries, and the texts from which it can learn."""

    def __init__(self, model: str, lists: list[str], count: int) -> None:
        here = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
        self.learner = wishes.learner(model)
        self.docs, self.names, self.queries = graded.read(f"{here}/../../bench/search")
        kinds = wishes.read(f"{here}/wishes/kinds.txt")
        self.kinds = [about.split("|")[0].strip() for about, _ in kinds]
        self.asked_for = F.normalize(torch.stack([self.vectors(said).mean(0) for _, said in kinds]))
        pairs = random.Random(corpus.SEED).sample(wishes.servers(f"{here}/wishes/servers.txt", lists), count)
        self.wishes, self.answers = [w for w, _ in pairs], sorted({about[0] for _, about in pairs}) + self.kinds

    def vectors(self, texts: list[str], table: torch.Tensor | None = None) -> torch.Tensor:
        return catalog.embed(self.learner.tokens(texts, wishes.DESCRIPTION), self.learner.start if table is None else table)

    def own(self, queries: list[str], docs: list[str]) -> torch.Tensor:
        return self.vectors(queries) @ self.vectors(docs).T

    def ask(self, scorer: Scorer, queries: list[str], docs: list[str]) -> torch.Tensor:
        return scorer(queries, docs, self.own(queries, docs).topk(CANDIDATES).indices)

    def report(self, name: str, table: torch.Tensor | None = None, added: torch.Tensor | float = 0.0) -> None:
        asked = self.vectors([q["query"] for q in self.queries], table)
        self.print(name, asked @ F.normalize(self.vectors(self.docs, table) + added).T)

    def print(self, name: str, scores: torch.Tensor) -> None:
        found = graded.ndcg(self.names, self.queries, scores.numpy(), torch.eye(len(self.docs)).numpy())
        print(f"{name:70}", *(f"{key} {found[key]:.3f} " for key in ("dev", "dev paraphrase", "test", "test paraphrase")), flush=True)

    def expand(self, name: str, scorer: Scorer) -> None:
        """Adds to each description the wishes of the kinds that the model finds nearest to it."""
        added = F.normalize(shares(self.ask(scorer, self.docs, self.kinds)) @ self.asked_for)
        for weight in WEIGHTS:
            self.report(f"expanded by {name}, weight {weight}", added=weight * added)

    def teach(self, name: str, scorer: Scorer, epochs: int = 4, batch: int = 256, heat: float = 0.07) -> None:
        """Fits the table to the order in which the model puts the descriptions for each wish."""
        wanted = shares(self.ask(scorer, self.wishes, self.answers))
        asked, described = (self.learner.tokens(texts, wishes.DESCRIPTION) for texts in (self.wishes, self.answers))
        table = self.learner.start.clone().requires_grad_()
        adam = torch.optim.Adam([table], lr=0.01, fused=True)
        torch.manual_seed(corpus.SEED)
        for _ in range(epochs):
            for part in torch.randperm(len(asked)).split(batch):
                adam.zero_grad()
                F.cross_entropy(catalog.embed(asked[part], table) @ catalog.embed(described, table).T / heat, wanted[part]).backward()
                adam.step()
        for weight in (0.5, 1.0):
            self.report(f"taught by {name}, weight {weight}", torch.lerp(self.learner.start, table.detach(), weight))


def main() -> None:
    p = argparse.ArgumentParser(prog="staticmodel.stronger", description=__doc__)
    p.add_argument("model", help="model.bin of the hub")
    p.add_argument("--summaries", action="append", required=True, help="list of packages, as for python -m staticmodel; may be repeated")
    p.add_argument("--wishes", type=int, default=2000, help="number of wishes to learn from")
    p.add_argument("--models", help="folder with the models, instead of the model hub")
    cfg = p.parse_args()
    trial = Trial(cfg.model, cfg.summaries, cfg.wishes)
    trial.report("built-in")
    trial.expand("built-in", lambda queries, docs, _: trial.own(queries, docs))
    trial.teach("built-in", lambda queries, docs, _: trial.own(queries, docs))
    for name in [*ENCODERS, CROSS_ENCODER]:
        path, begun = f"{cfg.models}/{os.path.basename(name)}" if cfg.models else name, time.process_time()
        scorer = encoder(path, ENCODERS[name]) if name in ENCODERS else cross_encoder(path)
        if name in ENCODERS:
            trial.print(f"{name} alone", trial.ask(scorer, [q["query"] for q in trial.queries], trial.docs))
        trial.expand(name, scorer)
        trial.teach(name, scorer)
        print(f"  {time.process_time() - begun:.0f} s of processor time", flush=True)


if __name__ == "__main__":
    main()
