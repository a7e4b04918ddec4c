# SPDX-License-Identifier: MPL-2.0
"""Draws a chart of horizontal bars as SVG, for t/bench/report.py."""
from __future__ import annotations

from html import escape

WIDTH, LABELS, BARS, BAR, GAP = 720, 270, 390, 14, 10
COLORS = ["#0072b2", "#e69f00", "#999999", "#009e73"]  # distinct with color blindness


def text(x: float, y: float, content: str, style: str = "") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}" {style}>{escape(content)}</text>'


def bar(x: float, y: float, width: float, series: int) -> str:
    return f'<rect x="{x:.0f}" y="{y:.0f}" width="{width:.0f}" height="{BAR - 2}" fill="{COLORS[series]}"/>'


def draw(title: str, series: list[str], rows: dict[str, list[float]]) -> str:
    """Each row has one value for each series. All bars start at zero."""
    scale = BARS / max(value for values in rows.values() for value in values)
    parts = [text(10, 22, title, 'font-weight="bold" font-size="14"')]
    for i, name in enumerate(series):
        x = LABELS + i * (WIDTH - LABELS) / len(series)
        parts += [bar(x, 34, BAR - 2, i), text(x + BAR + 2, 44, name)]
    y = 60
    for label, values in rows.items():
        parts.append(text(LABELS - 8, y + BAR * len(values) / 2 + 3, label, 'text-anchor="end"'))
        for i, value in enumerate(values):
            parts += [bar(LABELS, y, value * scale, i), text(LABELS + value * scale + 4, y + BAR - 4, f"{value:.2f}")]
            y += BAR
        y += GAP
    head = (f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{y}" viewBox="0 0 {WIDTH} {y}" '
            f'font-family="sans-serif" font-size="12">\n<rect width="{WIDTH}" height="{y}" fill="white"/>')
    return "\n".join([head, *parts, "</svg>\n"])
