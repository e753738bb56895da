namespace Gossip.Benchmarks.Pictures;

/// <summary>A line of a chart, with its name at the end.</summary>
internal sealed record Curve(string Name, string Colour, (double X, double Y)[] Points)
{
    public bool IsDashed { get; init; }
}

/// <summary>
/// Draws lines on logarithmic scales, as SVG. The colours can be read on light and on dark pages,
/// and there is no background.
/// </summary>
internal sealed record Chart(
    string Title, string Across, Func<double, string> Show, IReadOnlyList<Curve> Curves)
{
    public const string Grey = "#808890";

    private const int Left = 70;
    private const int Top = 40;

    /// <summary>Least distance of two names, in pixels.</summary>
    private const int NameHeight = 18;

    public int Width { get; init; } = 760;

    public int Height { get; init; } = 420;

    /// <summary>Room for the names of the lines.</summary>
    public int NameWidth { get; init; } = 120;

    private int Right => Width - NameWidth;

    private int Bottom => Height - 60;

    public IEnumerable<string> Draw()
    {
        var points = Curves.SelectMany(curve => curve.Points).ToArray();
        var across = new Scale(points.Min(p => p.X), points.Max(p => p.X), Left, Right);
        var up = new Scale(points.Min(p => p.Y), points.Max(p => p.Y), Bottom, Top);
        return
        [
            $"""<text x="{Left}" y="20" font-size="15">{Title}</text>""",
            $"""<text x="{Right}" y="{Bottom + 42}" text-anchor="end">{Across}</text>""",
            .. across.Powers.Select(power =>
                $"""<text x="{across.At(power):F1}" y="{Bottom + 20}" text-anchor="middle">"""
                + $"{power:N0}</text>"),
            .. up.Powers.Select(power =>
                $"""<path d="M{Left} {up.At(power):F1}H{Right}" stroke="{Grey}" opacity="0.3"/>"""
                + $"""<text x="{Left - 8}" y="{up.At(power) + 4:F1}" text-anchor="end">"""
                + $"{Show(power)}</text>"),
            .. Curves.Select(curve => Line(curve, across, up)),
            .. Names(up),
        ];
    }

    private static string Line(Curve curve, Scale across, Scale up)
    {
        var path = string.Join(
            'L', curve.Points.Select(p => $"{across.At(p.X):F1} {up.At(p.Y):F1}"));
        var dashes = curve.IsDashed ? " stroke-dasharray=\"4 4\"" : "";
        return $"""<path d="M{path}" fill="none" stroke="{curve.Colour}" stroke-width="2.5" """
            + $"""stroke-linejoin="round"{dashes}/>""";
    }

    /// <summary>Names each line at its end, from the top; those that are close move down.</summary>
    private IEnumerable<string> Names(Scale up)
    {
        var free = 0.0;
        foreach (var (name, colour, points) in Curves.OrderByDescending(c => c.Points[^1].Y))
        {
            var y = Math.Max(free, up.At(points[^1].Y) + 4);
            free = y + NameHeight;
            yield return $"""<text x="{Right + 10}" y="{y:F1}" fill="{colour}">{name}</text>""";
        }
    }

    /// <summary>A logarithmic scale, widened to whole powers of ten.</summary>
    private sealed class Scale(double least, double most, double from, double to)
    {
        private readonly int _first = (int)Math.Floor(Math.Log10(least));
        private readonly int _last = Math.Max(
            (int)Math.Floor(Math.Log10(least)) + 1, (int)Math.Ceiling(Math.Log10(most)));

        public IEnumerable<double> Powers =>
            Enumerable.Range(_first, _last - _first + 1).Select(power => Math.Pow(10, power));

        public double At(double value) =>
            from + (to - from) * (Math.Log10(value) - _first) / (_last - _first);
    }
}
