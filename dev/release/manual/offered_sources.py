# SPDX-License-Identifier: Apache-2.0
"""Copies the sources of the public API into the folder that the argument names, for Javadoc.

A type is public API if its mark is not INTERNAL, as in OfferedApiTest. Its members with that mark get the tag @hidden.
"""

import re
import sys
from pathlib import Path

TOP = Path(__file__).resolve().parents[3]
OFFERED = re.compile(r"(?m)^@API\(status = API\.Status\.(?!INTERNAL)")
# A member's comment, if it has one, and its annotations up to the mark. The mark of a record component is followed by
# more text on its line, and stays visible, because the component is part of the constructor.
INTERNAL_MEMBER = re.compile(r"(?m)^ +(?:/\*\*(?:[^*]|\*(?!/))*\*/\s*)?((?:@\w+(?:\(.*\))?\s+)*@API\(.*\.INTERNAL\))$")


def main(out: Path) -> None:
    for root in [
        *TOP.glob("*/src/main/java"),
        *TOP.glob("addons/*/src/main/java"),
        *TOP.glob("support/*/src/main/java"),
    ]:
        offered = [file for file in root.rglob("*.java") if OFFERED.search(file.read_text(encoding="utf-8"))]
        packages = {file.with_name("package-info.java") for file in offered}
        for file in filter(Path.exists, [*offered, *packages]):
            copy = out / file.relative_to(root)
            copy.parent.mkdir(parents=True, exist_ok=True)
            text = INTERNAL_MEMBER.sub(r"/** @hidden */ \1", file.read_text(encoding="utf-8"))
            copy.write_text(text, encoding="utf-8")


if __name__ == "__main__":
    main(Path(sys.argv[1]))
