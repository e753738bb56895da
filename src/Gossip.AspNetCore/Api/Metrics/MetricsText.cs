using System.Diagnostics.Metrics;
using System.Globalization;
using System.Text;

namespace Gossip.AspNetCore.Api;

/// <summary>
/// Writes the current values of instruments for Prometheus, in the text format 0.0.4 of
/// prometheus.io/docs/instrumenting/exposition_formats; names as OpenTelemetry maps them.
/// </summary>
/// <remarks>
/// OpenTelemetry's exporter for Prometheus is not used, because it has no stable release on which
/// this package could depend.
/// </remarks>
internal sealed class MetricsText
{
    public const string ContentType = "text/plain; version=0.0.4; charset=utf-8";

    private readonly SortedDictionary<string, StringBuilder> _families =
        new(StringComparer.Ordinal);

    /// <summary>Adds the values of all instruments whose meters have this scope.</summary>
    public MetricsText Observe(object scope)
    {
        Observation.Collect(scope, prefix: "", (instrument, value, tags, _) => Add(
            instrument.Name, instrument is ObservableCounter<long>, instrument.Description ?? "",
            value, tags));
        return this;
    }

    public MetricsText Add(
        string name, bool isCounter, string help, long value,
        params ReadOnlySpan<KeyValuePair<string, object?>> labels)
    {
        name = name.Replace('.', '_') + (isCounter ? "_total" : "");
        var family = Family(name, isCounter ? "counter" : "gauge", help).Append(name);
        for (var i = 0; i < labels.Length; i++)
        {
            family.Append(i == 0 ? '{' : ',')
                .Append($"{labels[i].Key}=\"{Escaped($"{labels[i].Value}")}\"");
        }

        family.Append(labels.IsEmpty ? "" : "}").Append($" {value}\n");
        return this;
    }

    public MetricsText Add(HistogramListener.Histogram histogram)
    {
        var name = histogram.Name.Replace('.', '_');
        var family = Family(name, "histogram", histogram.Help);
        var (buckets, sum) = histogram.Read();
        foreach (var (bound, count) in buckets)
        {
            var text = double.IsFinite(bound) ? Text(bound) : "+Inf";
            family.Append($"{name}_bucket{{le=\"{text}\"}} {count}\n");
        }

        family.Append($"{name}_sum {Text(sum)}\n{name}_count {buckets[^1].Count}\n");
        return this;

        static string Text(double value) => value.ToString(CultureInfo.InvariantCulture);
    }

    public override string ToString() => string.Concat(_families.Values);

    /// <summary>The lines of a metric, which stand together below its help.</summary>
    private StringBuilder Family(string name, string type, string help) =>
        _families.TryGetValue(name, out var family)
            ? family
            : _families[name] = new($"# HELP {name} {help}\n# TYPE {name} {type}\n");

    private static string Escaped(string value) => value
        .Replace("\\", "\\\\", StringComparison.Ordinal)
        .Replace("\"", "\\\"", StringComparison.Ordinal)
        .Replace("\n", "\\n", StringComparison.Ordinal);
}
