"""Writes tags.txt with the packaging library, but with linux_* last, like uv: python3 tags.py > tags.txt"""

from packaging import tags
from packaging._manylinux import _LEGACY_MANYLINUX_MAP as L


def linux(m, g, musl):
    out = []
    if g:
        for i in range(g, (4 if m in ("x86_64", "i686") else 16), -1):
            out.append(f"manylinux_2_{i}_{m}")
            legacy = L.get((2, i))
            if legacy:
                out.append(f"{legacy}_{m}")
    if musl is not None:
        out += [f"musllinux_1_{i}_{m}" for i in range(musl, -1, -1)]
    return out + [f"linux_{m}"]


cases = {
    "linux-x86_64 glibc 2.18": ((3, 5), ["cp35"], linux("x86_64", 18, None), "cp35"),
    "linux-aarch64 musl 1.2": ((3, 10), ["cp310"], linux("aarch64", None, 2), "cp310"),
    "macosx-arm64 macos 12.0": ((3, 5), ["cp35t"], list(tags.mac_platforms((12, 0), "arm64")), "cp35"),
    "macosx-x86_64 macos 10.6": ((3, 5), ["cp35"], list(tags.mac_platforms((10, 6), "x86_64")), "cp35"),
    "win-amd64 glibc 0.0": ((3, 13), ["cp313"], ["win_amd64"], "cp313"),
}
for n, (v, a, p, i) in cases.items():
    ts = list(tags.cpython_tags(v, a, p)) + list(tags.compatible_tags(v, i, p))
    print("#", a[0], n)
    print("\n".join(dict.fromkeys(map(str, ts))))
