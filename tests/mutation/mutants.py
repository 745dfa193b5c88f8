"""Mutants of a module: each has one small mistake in the body of one function."""

import ast
import copy
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from types import CodeType

_OTHER_COMPARISONS = {
    ast.Eq: [ast.NotEq],
    ast.NotEq: [ast.Eq],
    ast.Is: [ast.IsNot],
    ast.IsNot: [ast.Is],
    ast.In: [ast.NotIn],
    ast.NotIn: [ast.In],
    ast.Lt: [ast.LtE, ast.GtE],
    ast.LtE: [ast.Lt, ast.Gt],
    ast.Gt: [ast.GtE, ast.LtE],
    ast.GtE: [ast.Gt, ast.Lt],
}
_OTHER_OPERATORS = {ast.Add: ast.Sub, ast.Sub: ast.Add, ast.BitAnd: ast.BitOr, ast.BitOr: ast.BitAnd}


@dataclass(frozen=True)
class Mutant:
    """A compiled module with one mistake."""

    file: Path
    lines: range
    change: str
    code: CodeType

    def __str__(self) -> str:
        return f"{self.file}:{self.lines.start}: {self.change}"


def mutants_of(file: Path) -> Iterator[Mutant]:
    """Yield the mutants of a file. The arguments of ``raise`` and f-strings stay, because they only word messages."""
    module = ast.parse(file.read_text(encoding="utf-8"))
    for parent, node in list(_nodes_in_functions(module)):
        lines = range(node.lineno, node.end_lineno + 1)
        for mistake in _mistakes(parent, node):
            ast.fix_missing_locations(ast.copy_location(mistake, node))
            _replace(parent, node, mistake)
            code = compile(module, str(file.resolve()), "exec")
            _replace(parent, mistake, node)

            yield Mutant(file, lines, f"{ast.unparse(node):.100}  ->  {ast.unparse(mistake):.100}", code)


def _nodes_in_functions(parent: ast.AST, inside: bool = False) -> Iterator[tuple[ast.AST, ast.AST]]:
    """Yield each statement and expression in the body of a function, after its parent."""
    match parent:
        case ast.Raise() | ast.JoinedStr():
            return
        case ast.FunctionDef(body=children):
            inside = True
        case ast.AnnAssign(value=ast.expr() as value):
            children = [value]
        case _:
            children = ast.iter_child_nodes(parent)

    for node in children:
        if inside and isinstance(node, ast.stmt | ast.expr):
            yield parent, node
        yield from _nodes_in_functions(node, inside)


def _mistakes(parent: ast.AST, node: ast.AST) -> Iterator[ast.AST]:
    """Yield what might stand in the place of a node by mistake."""
    if node is getattr(parent, "test", None) or node in getattr(parent, "ifs", ()):
        yield ast.Constant(True)
        yield ast.Constant(False)

    match node:
        case ast.Expr(value=ast.Call()):
            yield ast.Pass()  # a check that is forgotten
        case ast.BoolOp(values=operands):
            yield from (_without(node, operand) for operand in operands)
        case ast.UnaryOp(op=ast.Not()):
            yield copy.deepcopy(node.operand)
        case ast.Compare():
            yield from _other_comparisons(node)
        case ast.BinOp() if type(node.op) in _OTHER_OPERATORS:
            yield ast.BinOp(node.left, _OTHER_OPERATORS[type(node.op)](), node.right)
        case ast.Constant(value=bool()):
            yield ast.Constant(not node.value)
        case ast.Constant(value=int()):
            yield ast.Constant(node.value + 1)
            yield ast.Constant(node.value - 1)


def _without(condition: ast.BoolOp, operand: ast.expr) -> ast.expr:
    others = [each for each in condition.values if each is not operand]
    if len(others) == 1:
        return copy.deepcopy(others[0])
    return ast.BoolOp(condition.op, others)


def _other_comparisons(comparison: ast.Compare) -> Iterator[ast.Compare]:
    for index, operator in enumerate(comparison.ops):
        for other in _OTHER_COMPARISONS[type(operator)]:
            operators = list(comparison.ops)
            operators[index] = other()
            yield ast.Compare(comparison.left, operators, comparison.comparators)


def _replace(parent: ast.AST, old: ast.AST, new: ast.AST) -> None:
    for name, value in ast.iter_fields(parent):
        if value is old:
            setattr(parent, name, new)
        elif isinstance(value, list) and old in value:
            value[value.index(old)] = new
