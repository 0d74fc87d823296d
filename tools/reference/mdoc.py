"""Turns Markdown into a manual page in mdoc(7).

It knows what cli.txt uses: headings, paragraphs, lists with "-", tables, indented code, `code`, **bold** and links.
Blocks are separated by empty lines.
"""

import posixpath
import re

PAGE_FOLDER = "docs/reference"  # what the links are relative to
INLINE = re.compile(r"`(?P<code>[^`]+)`|\*\*(?P<bold>.+?)\*\*|\[(?P<text>[^]]+)\]\((?P<link>[^) ]+)\)|\\(?P<escaped>.)")


def literal(text: str) -> str:
    """Text that the reader may type, so with ASCII hyphens and quotes."""
    for character, escape in (("\\", r"\e"), ("-", r"\-"), ("'", r"\(aq"), ('"', r"\(dq"), ("`", r"\(ga"), ("~", r"\(ti")):
        text = text.replace(character, escape)
    return text


def inline(text: str) -> str:
    def convert(match: re.Match[str]) -> str:
        if match["code"]:
            return rf"\fB{literal(match['code'])}\fR"
        if match["bold"]:
            return inline(match["bold"])
        if match["escaped"]:
            return literal(match["escaped"])
        page = match["link"].partition("#")[0]
        path = posixpath.normpath(posixpath.join(PAGE_FOLDER, page))
        if match["text"] == posixpath.basename(page):
            return rf"\fI{path}\fR"
        return inline(match["text"]) + (rf" (\fI{path}\fR)" if page else "")

    return INLINE.sub(convert, text)


def protect(line: str) -> str:
    """Keeps a line of text from being read as a macro."""
    return rf"\&{line}" if line.startswith((".", "'")) else line


def sentences(text: str) -> list[str]:
    """mdoc wants each sentence on a line of its own."""
    return [protect(line) for line in re.split(r"(?<=[.?!]) +", inline(" ".join(text.split()))) if line]


def table(lines: list[str]) -> list[str]:
    """A tagged list. The first column is the tag, the last is the text, and the others follow under their titles."""
    titles, _, *rows = [[cell.strip().replace(r"\|", "|") for cell in re.split(r"(?<!\\)\|", line)[1:-1]] for line in lines]
    out = [".Bl -tag -width Ds"]
    for tag, *middle, text in rows:
        if tag:  # a row without one continues the row above
            out.append(r".It \&" + inline(tag).replace(" ", r" \&"))
        out += sentences(text)
        for title, cell in zip(titles[1:-1], middle, strict=True):
            if cell:
                out += [".br", *sentences(f"{title.capitalize()}: {cell}")]
    return [*out, ".El"]


def block(lines: list[str], follows_heading: bool) -> list[str]:
    if lines[0].startswith("    "):
        return [".Bd -literal -offset indent", *(protect(literal(line[4:])) for line in lines), ".Ed"]
    if lines[0].startswith("|"):
        return table(lines)
    if lines[0].startswith("- "):
        items = re.split(r"^- ", "\n".join(lines), flags=re.MULTILINE)[1:]
        return [".Bl -bullet", *(line for item in items for line in (".It", *sentences(item))), ".El"]
    return ([] if follows_heading else [".Pp"]) + sentences(" ".join(lines))


def body(markdown: str) -> list[str]:
    """The first heading becomes DESCRIPTION."""
    out: list[str] = []
    for text in re.split(r"\n\n+", markdown.strip("\n")):
        heading = re.fullmatch(r"(#+) (.*)", text)
        if heading is None:
            out += block(text.splitlines(), out[-1].startswith((".Sh", ".Ss")))
        elif not out:
            out.append(".Sh DESCRIPTION")
        else:
            out.append(f".Sh {heading[2].upper()}" if heading[1] == "##" else f".Ss {heading[2]}")
    return out


def page(name: str, summary: str, usage: list[str], markdown: str, others: list[str], notice: str) -> str:
    synopsis = [line.split("  ")[0].partition(" ") for line in usage if not line.startswith(" ")]
    lines = [
        rf".\" {notice}",
        ".Dd $Mdocdate$",
        f".Dt {name.upper()} 1",
        ".Os",
        ".Sh NAME",
        f".Nm {name}",
        f".Nd {summary[0].lower()}{summary[1:]}",
        ".Sh SYNOPSIS",
        *(line for program, _, rest in synopsis for line in (f".Nm {program}", literal(rest))),
        *body(markdown),
        ".Sh SEE ALSO",
        " ,\n".join(f".Xr {other} 1" for other in others),
        ".Pp",
        "The pages of the manual are installed under",
        ".Pa /usr/share/doc/catena/ ;",
        "start with",
        ".Pa docs/README.md .",
    ]
    return "\n".join(line for line in lines if line) + "\n"
