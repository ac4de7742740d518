"""Searches vectors with FAISS, in turns with ours.

Usage: gallery.py THREADS

Takes a command at a time on stdin, one line of JSON, and answers each with one:
  {"do": "open", "engine", "base", "rows"} -> {"build_s", "vector_bytes"}
  {"do": "search", "queries", "first", "count", "batch", "k", "blas", "ids"}
      -> {"seconds": of each call, "cpu_s": of all, "ids": of each query, where wanted}
  {"do": "truth", "base", "rows", "queries", "count", "k"} -> {"ids"}
"""

import json
import os
import sys
import time

import faiss
import numpy as np

THREADS = int(sys.argv[1])
CHUNK = 50_000  # rows at a time
answers = os.fdopen(os.dup(1), "w")
os.dup2(2, 1)  # what the libraries print is no answer


def mapped(path):
    """An .fvecs file as a matrix: before each row stands its dimension."""
    dimension = int(np.fromfile(path, "<i4", 1)[0])
    return np.memmap(path, "<f4", "r").reshape(-1, dimension + 1)[:, 1:]


def chunks(base):
    for at in range(0, len(base), CHUNK):
        yield at, np.ascontiguousarray(base[at : at + CHUNK])


def anonymous():
    """Memory of this process that is no file's, in bytes."""
    for line in open("/proc/self/status"):
        if line.startswith("RssAnon:"):
            return int(line.split()[1]) * 1024


index = None


def do_open(c):
    global index
    index = None  # one at a time is in memory
    base = mapped(c["base"])[: c["rows"]]
    faiss.omp_set_num_threads(THREADS)
    before = anonymous()
    if c["engine"] == "faiss_flat":
        index = faiss.IndexFlatIP(base.shape[1])
    else:
        index = faiss.IndexScalarQuantizer(base.shape[1], faiss.ScalarQuantizer.QT_8bit, faiss.METRIC_INNER_PRODUCT)
    start = time.perf_counter()
    for _, rows in chunks(base):
        if not index.is_trained:
            index.train(rows)
        index.add(rows)
    seconds = time.perf_counter() - start
    del rows
    return {"build_s": seconds, "vector_bytes": (anonymous() - before) / len(base)}


def do_search(c):
    queries = np.ascontiguousarray(mapped(c["queries"])[c["first"] : c["first"] + c["count"]])
    faiss.cvar.distance_compute_blas_threshold = c["blas"]
    seconds, ids, cpu = [], [], time.process_time()
    for at in range(0, len(queries), c["batch"]):
        part = queries[at : at + c["batch"]]
        start = time.perf_counter()
        found = index.search(part, c["k"])[1]
        seconds.append(time.perf_counter() - start)
        if c["ids"]:
            ids += np.asarray(found).reshape(len(part), -1).tolist()
    return {"seconds": seconds, "cpu_s": time.process_time() - cpu, "ids": ids}


def do_truth(c):
    """The nearest by float64 products of those nearest by float32 ones."""
    base = mapped(c["base"])[: c["rows"]]
    queries = np.ascontiguousarray(mapped(c["queries"])[: c["count"]])
    keep = min(c["k"] + 54, len(base))
    ids, near = np.zeros((len(queries), 0), int), np.zeros((len(queries), 0), "f4")
    for at, rows in chunks(base):
        products = queries @ rows.T
        best = np.argpartition(products, -min(keep, len(rows)), 1)[:, -min(keep, len(rows)) :]
        near = np.hstack([near, np.take_along_axis(products, best, 1)])
        ids = np.hstack([ids, best + at])
        best = np.argpartition(near, -keep, 1)[:, -keep:]
        near, ids = np.take_along_axis(near, best, 1), np.take_along_axis(ids, best, 1)
    out = []
    for query, rows, products in zip(queries, ids, near):
        exact = base[rows].astype("f8") @ query.astype("f8")
        order = np.argsort(-exact, kind="stable")[: c["k"]]
        # Rows left out are below the least product kept: far enough, or float32 may have misled.
        if keep < len(base) and exact[order[-1]] < products.min() + 1e-5:
            raise ValueError("too many rows are equally near")
        out.append(rows[order].tolist())
    return {"ids": out}


for line in sys.stdin:
    command = json.loads(line)
    try:
        answer = globals()["do_" + command["do"]](command)
    except Exception as e:  # the run goes on without this figure
        answer = {"error": f"{type(e).__name__}: {e}"}
    print(json.dumps(answer), file=answers, flush=True)
