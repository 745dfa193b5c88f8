"""Each link that hsmbridge prints opens on the user's machine. tests/tools/test_from_wheel.py has the wheel's copy."""

import ast
import re

from bridge.engine.findings.rules.libraries import LIBRARIES
from bridge.engine.findings.rules.libraries.remedy import path_of
from bridge.engine.findings.rules.table import FINDINGS
from bridge.manual import link
from support.docs.pages import anchors_of
from support.paths import ROOT

PAGE = re.compile(r"(?<![\w/])docs/[\w/-]+\.md")
SOURCES = {file: ast.parse(file.read_bytes()) for file in ROOT.glob("bridge/**/*.py") if b".md" in file.read_bytes()}


def linked_pages():
    calls = [node for tree in SOURCES.values() for node in ast.walk(tree) if isinstance(node, ast.Call)]
    arguments = [call.args[0] for call in calls if ast.unparse(call.func) == "link"]
    return {
        *(each.value for each in arguments if isinstance(each, ast.Constant)),
        *(path_of(row.see) for row in LIBRARIES),
        *(rule.manual for rule in FINDINGS.values() if rule.manual),
    }


def printed_texts(tree):
    """Return the strings of a module, but of its docstrings only those of commands, which are their help."""
    commands = [node for node in ast.walk(tree) if isinstance(node, ast.FunctionDef) and node.decorator_list]
    help_texts = [each.body[0] for each in commands if "command" in ast.unparse(each.decorator_list[0])]
    docstrings = [node.value for node in ast.walk(tree) if isinstance(node, ast.Expr) and node not in help_texts]
    return [str(node.value) for node in ast.walk(tree) if isinstance(node, ast.Constant) and node not in docstrings]


def test_each_link_leads_to_a_page_and_its_section():
    links = [each.partition("#") for each in linked_pages()]

    assert len(links) > len(LIBRARIES) / 2
    assert [page + anchor for page, _, anchor in links if anchor not in {"", *anchors_of(ROOT / page)}] == []


def test_no_text_in_python_names_a_page_without_a_link():
    texts = [text for tree in SOURCES.values() for text in printed_texts(tree) if PAGE.search(text)]

    assert [text for text in texts if " " in text] == []


def test_no_text_in_java_names_a_page():
    """The provider may speak before it has found the runtime, which carries the manual."""
    files = [*ROOT.glob("java/src/main/**/*.java"), *ROOT.glob("java/*/src/main/**/*.java")]
    texts = [text for file in files for text in re.findall(r'"[^"\n]*"', file.read_text("utf-8"))]

    assert [text for text in texts if PAGE.search(text)] == []


def test_a_clone_links_to_its_own_pages():
    assert link("docs/first-steps.md#install") == f"{ROOT.as_uri()}/docs/first-steps.md#install"
