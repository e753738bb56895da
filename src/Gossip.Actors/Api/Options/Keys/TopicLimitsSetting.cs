namespace Gossip.Actors.Api.Options.Keys;

/// <summary>
/// The type of an element of <c>retention.topics</c>. It is an object, or a text such as
/// <c>telemetry/*;keep=1m;bytes-max=16MiB</c> for sources that have no objects.
/// </summary>
internal static class TopicLimitsSetting
{
    public static readonly SettingType Type = SettingTypes.Of<TopicLimits>(
        "{ topic = NAME-OR-PATTERN, keep = DURATION, bytes-max = SIZE } or "
        + "\"NAME-OR-PATTERN;keep=DURATION;bytes-max=SIZE\"",
        Parse,
        limits => SettingTypes.Quote(TextOf(limits))) with
    {
        FromFields = ReadObject,
    };

    private static TopicLimits Parse(string text) =>
        ReadElement($"'{text}'", SettingType.SplitFields(text, "topic"));

    private static TopicLimits ReadObject(IEnumerable<(string Key, string? Value)> fields)
    {
        var all = fields.ToArray();
        var shown = string.Join(", ", all.Select(pair => $"{pair.Key} = {pair.Value ?? "…"}"));
        return ReadElement($"{{ {shown} }}", all);
    }

    private static TopicLimits ReadElement(string shown, (string Key, string? Value)[] fields)
    {
        try
        {
            var limits = ReadFields(fields);
            return RefusalOf(limits) is { } reason ? throw SettingTypes.Refused(reason) : limits;
        }
        catch (FormatException e)
        {
            throw new InvalidElementException(shown, e);
        }
    }

    private static TopicLimits ReadFields((string Key, string? Value)[] fields)
    {
        var limits = new TopicLimits("");
        var seen = new HashSet<string>();
        foreach (var (key, value) in fields)
        {
            var text = value ?? throw new FormatException($"found no single value for '{key}'");
            var name = OptionsBinder.Normalize(key);
            limits = name switch
            {
                _ when !seen.Add(name) => throw new FormatException($"'{key}' is set twice"),
                "topic" => limits with { Topic = text },
                "keep" => limits with { Keep = Units.Age(text) },
                "bytesmax" => limits with { BytesMax = Units.Quota(text) },
                _ => throw new FormatException(
                    $"found the key '{key}', but the keys are topic, keep and bytes-max"),
            };
        }

        return limits;
    }

    /// <summary>The HOCON parser drops a field that lacks quotes, so its topic is missing.
    /// </summary>
    private static string? RefusalOf(TopicLimits limits) => limits.Topic switch
    {
        "" => "It names no topic. In HOCON, a topic with ':', '*' or '@' must be in quotes.",
        var topic when topic.Contains('=', StringComparison.Ordinal) =>
            "It must begin with a topic. Commas separate elements, and semicolons separate the "
            + "limits of one element, as in a;keep=1m;bytes-max=1MiB.",
        _ => limits.Refusal(),
    };

    private static string TextOf(TopicLimits limits) => limits.Topic
        + (limits.Keep is { } keep ? $";keep={Units.Show(keep)}" : "")
        + (limits.BytesMax is { } bytes ? $";bytes-max={Units.ShowQuota(bytes)}" : "");

    /// <summary>Text that cannot be read becomes an element without limits, which is refused.
    /// </summary>
    internal sealed class Converter : SettingConverter
    {
        protected override object Read(string text)
        {
            try
            {
                return Parse(text);
            }
            catch (FormatException)
            {
                return new TopicLimits(text);
            }
        }
    }
}
