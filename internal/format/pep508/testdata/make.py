"""Writes the expected results of the tests with the packaging library, the reference implementation:
python3 make.py (needs packaging 26)"""

from packaging.markers import Marker
from packaging.specifiers import InvalidSpecifier, SpecifierSet
from packaging.version import InvalidVersion, Version

VERSIONS = """1.dev0 1.0.dev456 1.0a1 1.0a2.dev456 1.0a12.dev456 1.0a12 1.0b1.dev456 1.0b2 1.0b2.post345.dev456
1.0b2.post345 1.0rc1.dev456 1.0rc1 1.0 1.0+abc.5 1.0+abc.7 1.0+5 1.0.post456.dev34 1.0.post456 1.0.15 1.1.dev1 1.1 1.1.0 v1.1.1
1.1.post1 1.2 1.2.3 1.2.3rc1 1.2.3+local.1 1.2.4 1.4.5.2 2 2.0 2.0.0 2.0.1 2.0.dev1 2.0a1 2.0.post1 2.0.post1.dev2 2.1 2.2
2.2.0 2.2.0.post3 2.2.1 2.10 3.0 3.0.0b1 3.1 10.0 2024.7.4 2024.07.04 2024.8 0 0.0 0.0.0.1 0!1.0 1!0.1 1!2.0 1.0-1 1.0c1 1.0.preview3
1.0alpha 1.0-beta.4 1.0.rev7 1.0r7 1.0+ubuntu-1 1.0+ubuntu_1 1.0+UBUNTU.1 1.0+ubuntu.1a 0.0.0 1.0.0.0.0 1.0.0.0.1
1.0.post- 22.3.1 65.5.0 0.27.0 0.27.2 0.28.0 4.12.2 4.0.0""".split()
BAD = ["", "abc", "1.0-", "1..0", "1.0+", "1.0+a..b", "french toast", "1.0x", "1 .0", "1.0+é", "!1"]

SPECIFIERS = """==1.0 ==1.0.0 ==1.0.* ==1.* ==1.0a1 ==1.0+abc.5 ==1.0+ubuntu-1 !=1.0 !=1.0.* !=1.1 !=1.0+abc.5 ~=1.0 ~=1.0.0 ~=2.2 ~=2.2.0 ~=2.2.post3 ~=1.4.5a4
~=2.2.0,!=2.2.1 >=1.0 >=1.0a1 >=1.0.dev1 >=2.0 >=2 >=1.0.post1 >=1!0 <=1.0 <=1.0rc1 <=1.1 <=2 <=1.0.post456 >1.0 >1.0.post1 >1.0a12 >1.1 >2.0.dev1 >1.0.dev1
<1.0 <1.0rc1 <2.0 <2 <1.0.post456 <1.0.post1.dev1 <2.0.dev1 <3.0a1 ===1.0 ===1.1.0 ===1.0+ABC.5 ===V1.1.1 >=1.0,<2.0 >=1,<2,!=1.2.3 >=0.27,<1 ==2.0.0,!=2.0.1
>=2024.7 ==2024.7.4 <1!0 ==0.* ==0 >0 ==1.0.post456 ==1.0.0.* ==1!0.* !=1.0b2""".split() + [""]
BADSPEC = ["=1.0", "1.0", "~=1", ">=1.0.*", "==1.0a1.*", "==1.0+a.*", "<1.0+a", ">=", "== 1 0", "<>1.0", "~=1.0+a", ">1.0 <2"]

ENVS = {
    "linux": dict(implementation_name="cpython", implementation_version="3.11.7", os_name="posix", platform_machine="x86_64", platform_python_implementation="CPython", platform_release="6.1.0-13-amd64", platform_system="Linux", platform_version="#1 SMP Debian", python_full_version="3.11.7", python_version="3.11", sys_platform="linux"),
    "mac": dict(implementation_name="cpython", implementation_version="3.13.0rc1", os_name="posix", platform_machine="arm64", platform_python_implementation="CPython", platform_release="23.0.0", platform_system="Darwin", platform_version="Darwin Kernel", python_full_version="3.13.0rc1", python_version="3.13", sys_platform="darwin"),
    "windows": dict(implementation_name="pypy", implementation_version="7.3.17", os_name="nt", platform_machine="AMD64", platform_python_implementation="PyPy", platform_release="10", platform_system="Windows", platform_version="10.0.22631", python_full_version="3.10.14", python_version="3.10", sys_platform="win32"),
}
MARKERS = """python_version < "3.11"
python_version<'3.8'
python_version >= "3.10" and python_version < "4.0"
python_version in "3.10, 3.11"
python_version not in "3.10, 3.11"
python_version == "3.1"
python_version == "3.1*"
python_version == "3.*"
python_version ~= "3.10"
python_full_version < "3.13"
python_full_version >= "3.13"
python_full_version < "3.11.3"
python_full_version == "3.11.*"
python_version > "3.10"
"3.11" <= python_version
"3.11" > python_version
sys_platform == "win32"
sys_platform != "win32"
"linux" in sys_platform
"win" in sys_platform
sys_platform in "linux darwin"
sys_platform == 'linux' or sys_platform == 'darwin' and python_version < '3.13'
(sys_platform == 'linux' or sys_platform == 'darwin') and python_version < '3.13'
os_name == "nt" or (os_name == "posix" and platform_machine == "arm64")
platform_system == "Windows"
platform_machine != "aarch64" and platform_machine != "arm64"
platform_python_implementation != "PyPy"
platform_python_implementation == "CPython" and extra == "fast"
implementation_name == "cpython"
implementation_version >= "3.12"
extra == "fast"
extra == "Fast"
extra == "other"
extra != "fast"
extra == "fast" or extra == "other"
os.name == "posix"
sys.platform == "linux"
platform.machine == "x86_64"
platform.python_implementation == "CPython"
python_implementation == "CPython"
platform_release >= "20"
platform_version == "10.0.22631"
platform_machine < "b"
platform_release == "10"
python_version >= "3.11" and (extra == 'fast' and sys_platform == 'linux')""".split("\n")
BADMARK = ["python_version", "python_version < 3", "foo == 'x'", "python_version < '3' and", "(python_version < '3'", "'a' == 'b' 'c'", "and", "python_version == '3\"", "python_version ! '3'"]


def ordered():
    good = sorted((Version(v) for v in VERSIONS), key=lambda v: v)
    lines: list[str] = []
    for v in good:
        same = lines and Version(lines[-1].split()[0]) == v
        if same:
            lines[-1] += " " + v_text(v)
        else:
            lines.append(v_text(v))
    return lines


def v_text(v):
    text = next(t for t in VERSIONS if Version(t) == v and t not in seen)
    seen.add(text)
    return text


seen: set[str] = set()
for bad in BAD:
    try:
        Version(bad)
        raise SystemExit(f"{bad!r} is valid")
    except InvalidVersion:
        pass
with open("versions.txt", "w") as f:
    print("# versions in order, equal ones on one line; the second list is their normal form", file=f)
    for line in ordered():
        print(line, "|", " ".join(str(Version(v)) for v in line.split()), file=f)
for bad in BADSPEC:
    try:
        SpecifierSet(bad)
        print(f"packaging accepts {bad!r}")
    except InvalidSpecifier:
        pass
with open("specifiers.txt", "w") as f:
    print("# specifier | versions that it contains, prereleases allowed", file=f)
    for s in SPECIFIERS:
        spec = SpecifierSet(s)
        print(s, "|", " ".join(v for v in VERSIONS if spec.contains(v, prereleases=True)), file=f)
for bad in BADMARK:
    try:
        Marker(bad)
        print(f"packaging accepts {bad!r}")
    except Exception:
        pass
with open("markers.txt", "w") as f:
    print("# marker | environments of markers_test.go in which it is true with the extra \"fast\" | without an extra", file=f)
    for m in MARKERS:
        fast, plain = (" ".join(n for n, e in ENVS.items() if Marker(m).evaluate({**e, "extra": extra})) for extra in ("fast", ""))
        print(m, "|", fast, "|", plain, file=f)
