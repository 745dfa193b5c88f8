"""Options that name a file which the command writes."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, override

import click

from bridge.cli.terminal.options import Decorator, file_option
from bridge.precious_files import Kind, refuse_same_file, refuse_to_replace


class OutputOption(click.Option):
    """An option whose file is checked before the command runs, so that a refusal has changed nothing."""

    def __init__(self, declarations: Sequence[str], new: Kind | None = None, **attributes: Any) -> None:
        super().__init__(declarations, **attributes)
        self._new = new

    @override
    def handle_parse_result(
        self, ctx: click.Context, opts: Mapping[str, Any], args: list[str]
    ) -> tuple[Any, list[str]]:
        path, rest = super().handle_parse_result(ctx, opts, args)
        if isinstance(path, Path) and not ctx.resilient_parsing:
            refuse_to_replace(path, self._new)
            for other in ctx.command.get_params(ctx):
                value = opts.get(str(other.name))
                if other is not self and isinstance(other.type, click.Path) and isinstance(value, str):
                    refuse_same_file(self.opts[0], path, other.opts[0], Path(value))
        return path, rest


def output_option(*names: str, text: str, new: Kind | None = None, **attributes: Any) -> Decorator:
    """Add an :class:`OutputOption`. ``new`` is what the command may write there, if that is precious."""
    return file_option(*names, text=text, cls=OutputOption, new=new, **attributes)
