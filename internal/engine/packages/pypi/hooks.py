import importlib
import json
import os
import shutil
import sys
import tarfile

task = json.loads(sys.argv.pop())
sys.path.remove("")
os.chdir(task["dir"])

if not os.path.isdir("source"):
    safe = {"filter": "data"} if hasattr(tarfile, "data_filter") and not task["archive"].endswith(".zip") else {}
    shutil.unpack_archive(task["archive"], "source", **safe)  # type: ignore[arg-type]
    os.mkdir("out")

inside = os.listdir("source")
os.chdir(os.path.join("source", inside[0]) if len(inside) == 1 else "source")
sys.path[:0] = [os.path.abspath(path) for path in task["path"] or []]

module, _, names = task["backend"].partition(":")
backend = importlib.import_module(module)
for name in filter(None, names.split(".")):
    backend = getattr(backend, name)

if task["hook"] == "wheel":
    result = backend.build_wheel(os.path.join(task["dir"], "out"), {})
else:
    requires = getattr(backend, "get_requires_for_build_wheel", None)
    result = list(requires({})) if requires else []

with open(os.path.join(task["dir"], task["hook"] + ".json"), "w") as file:
    json.dump(result, file)
