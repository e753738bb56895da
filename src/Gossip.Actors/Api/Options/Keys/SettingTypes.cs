using System.Globalization;
using System.Text;

namespace Gossip.Actors.Api.Options.Keys;

/// <summary>Types that settings can have.</summary>
internal static class SettingTypes
{
    public static readonly SettingType Switch = OneOf(
        "true or false", ("true yes on", true), ("false no off", false));

    public static readonly SettingType TrustSwitch = OneOf(
        "auto, true or false",
        ("auto", TrustMode.Auto), ("true yes on", TrustMode.On), ("false no off", TrustMode.Off));

    public static readonly SettingType MulticastSwitch = OneOf(
        "auto, true or false",
        ("auto", MulticastMode.Auto), ("true yes on", MulticastMode.On),
        ("false no off", MulticastMode.Off));

    public static readonly SettingType Compressed = OneOf(
        "off or answers or all",
        ("off", Compression.Off), ("answers", Compression.Answers), ("all", Compression.All));

    public static readonly SettingType Carrier = OneOf(
        "tcp or websocket or quic",
        ("tcp", TransportKind.Tcp), ("websocket", TransportKind.WebSocket),
        ("quic", TransportKind.Quic));

    public static readonly SettingType TlsVersions = OneOf(
        "1.3 or 1.2 or any",
        ("1.3", TlsVersion.Tls13), ("1.2", TlsVersion.Tls12), ("any", TlsVersion.Any));

    public static readonly SettingType Fraction = Of<double>(
        "a score, 0 to 1",
        text => double.TryParse(
            text, NumberStyles.Float, CultureInfo.InvariantCulture, out var score)
            && RefusalOfScore(score) is null ? score : null,
        value => $"{value}") with
    {
        Refusal = RefusalOfScore,
    };

    public static readonly SettingType Address = Of<string>(
        "an address \"HOST:PORT\", port 0 to 65535",
        text => text.LastIndexOf(':') is > 0 and var colon
            && !text.Any(char.IsWhiteSpace)
            && ushort.TryParse(text.AsSpan(colon + 1), out _) ? text : null,
        Quote);

    public static readonly SettingType Folder = NotEmpty("a directory");

    public static readonly SettingType FileName = NotEmpty("a file") with
    {
        Parse = text => text.Length == 0 ? throw new FormatException("found nothing")
            : LikelyMistakes.InFile(text) is { } mistake ? throw Refused(mistake)
            : text,
        Refusal = value => value is string path ? LikelyMistakes.InFile(path) : null,
    };

    public static readonly SettingType SettingNames = NotEmpty("names of settings, with commas");

    public static readonly SettingType Database = NotEmpty("a PostgreSQL connection string");

    public static readonly SettingType DatabaseWithPassword = Database with
    {
        Show = value => Quote(PostgresConnectionString.WithoutSecrets((string)value!)),
    };

    /// <summary>The options check its form, because a refusal here would quote the value.
    /// </summary>
    public static readonly SettingType Secret =
        Of<string>(SecretText.Form, text => text, _ => Quote(SecretText.Hidden));

    public static readonly SettingType Identity = Of<Did>(
        "a key, did:key:z…",
        text => PastedText.TryParseDid(text, out var did, out var reason)
            ? did
            : throw Refused(reason),
        did => Quote($"{did}"));

    public static readonly SettingType Topic = Of<TopicRef>(
        "the name of a topic, or label@owner/id",
        text => TopicRef.TryParse(text, out var topic, out var reason)
            ? topic
            : throw Refused(reason),
        topic => Quote($"{topic}"));

    public static readonly SettingType TopicOrPattern = Topic with
    {
        Parse = text => TopicRef.IsPattern(text) ? TopicRef.AllOfMembers : Topic.Parse(text),
    };

    public static readonly SettingType Method = NameOf(GossipAntiEntropyOptions.MethodNames);

    public static readonly SettingType Partners = NameOf(GossipAntiEntropyOptions.PartnerNames);

    public static readonly SettingType Fanout = Of<int>(
        $"adaptive, or a whole number up to {GossipAntiEntropyOptions.FanoutMost}",
        text => text == "adaptive" ? GossipAntiEntropyOptions.AdaptiveFanout
            : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count)
                && count is >= 1 and <= GossipAntiEntropyOptions.FanoutMost ? count
            : null,
        count => count == GossipAntiEntropyOptions.AdaptiveFanout ? "adaptive" : $"{count}",
        LowerCase);

    public static readonly SettingType MethodOfTopic = Of<TopicMethod>(
        "a topic and a method \"TOPIC=METHOD\"",
        text => text.LastIndexOf('=') is > 0 and var end
            && GossipAntiEntropyOptions.MethodNames.Contains(text[(end + 1)..])
                ? new TopicMethod(text[..end], text[(end + 1)..])
                : null,
        method => Quote($"{method}"),
        LowerCaseValue);

    public static readonly SettingType ScopeOfTopic = Of<ScopedTopic>(
        "a public topic and a scope \"TOPIC=region\" or \"TOPIC=cluster\" or \"TOPIC=global\"",
        text => text.LastIndexOf('=') is > 0 and var end
            && Enum.GetValues<TopicScope>()
                .Select(scope => new ScopedTopic(text[..end], scope))
                .FirstOrDefault(topic => $"{topic}" == text) is { } found
                ? found
                : null,
        topic => Quote($"{topic}"),
        LowerCaseValue);

    public static SettingType Name(int bytesMax)
    {
        var type = Of<string>(
            $"a name of 1 to {bytesMax} bytes",
            text => Fits(text) ? text : throw new FormatException($"found {BytesOf(text)} bytes"),
            Quote);
        return type with
        {
            Refusal = name =>
                Fits(name) ? null : $"must have 1 to {bytesMax} bytes, not {BytesOf(name)}",
        };

        bool Fits(object? name) => BytesOf(name) is >= 1 and var bytes && bytes <= bytesMax;

        static int BytesOf(object? name) => Encoding.UTF8.GetByteCount($"{name}");
    }

    public static SettingType Duration(string min, string max) =>
        Of<TimeSpan>("a duration", text => Units.Duration(text), Units.Show)
            .Within(Units.Duration(min).Ticks, Units.Duration(max).Ticks, $"{min} to {max}") with
        {
            IsDuration = true,
            Warning = LikelyMistakes.InDuration,
        };

    /// <summary>A duration after which data is deleted or given up. It needs a unit.</summary>
    public static SettingType Age(string min, string max) =>
        Of<TimeSpan>("a duration", text => Units.Age(text), Units.Show)
            .Within(Units.Duration(min).Ticks, Units.Duration(max).Ticks, $"{min} to {max}");

    /// <summary>A size, of an option that is an int or a long.</summary>
    public static SettingType Bytes(long min, long max) => Of<object>(
        "a size",
        text => Units.Bytes(text),
        value => Units.Show(Convert.ToInt64(value, CultureInfo.InvariantCulture)))
        .Within(min, max, $"{Units.Show(min)} to {Units.Show(max)}");

    /// <summary>A size above which entries are deleted.</summary>
    public static SettingType Quota(long min, long max) =>
        Of<long>("a size", text => Units.Quota(text), Units.ShowQuota)
            .Within(min, max, $"{Units.Show(min)} to {Units.Show(max)}");

    public static SettingType Count(int min, int max) => Of<int>(
        "a whole number",
        text => int.TryParse(
            text.Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out var count)
            ? count
            : null,
        value => $"{value}")
        .Within(min, max, $"{min} to {max}");

    public static SettingType ListOf<T>(SettingType element) => element with
    {
        Expected = $"a list, [ …, … ]; each element {element.Expected}",
        Show = values => $"[{string.Join(
            ", ", ((IReadOnlyList<T>)values!).Select(value => element.Show(value)))}]",
        ToList = elements => elements.Cast<T>().ToArray(),
        Refusal = _ => null,
    };

    /// <summary>One of some words. Of those with one meaning, the first is shown.</summary>
    public static SettingType OneOf<T>(string expected, params (string Words, T Meaning)[] values)
        where T : struct => Of<T>(
        expected,
        text => Array.Find(values, value => value.Words.Split(' ').Contains(text))
            is { Words: not null } found ? found.Meaning : null,
        meaning => Array.Find(values, value => value.Meaning.Equals(meaning)).Words.Split(' ')[0],
        LowerCase);

    /// <summary>One of the names that the library knows.</summary>
    private static SettingType NameOf(IReadOnlyList<string> names) => Of<string>(
        string.Join(" or ", names),
        text => names.Contains(text) ? text : null,
        name => name,
        LowerCase);

    private static SettingType NotEmpty(string expected) => Of<string>(
        expected,
        text => text.Length > 0 ? text : throw new FormatException("found nothing"),
        Quote);

    /// <param name="expected">Allowed values.</param>
    /// <param name="parse">Returns null, or throws with a better reason, for all others.</param>
    /// <param name="show">Formats a value as in a file.</param>
    /// <param name="normalize">Rewrites what people type, such as <c>True</c>, for parsing.</param>
    public static SettingType Of<T>(
        string expected, Func<string, object?> parse, Func<T, string> show,
        Func<string, string>? normalize = null) => new(
        expected,
        text => parse(normalize?.Invoke(text) ?? text)
            ?? throw new FormatException($"found '{text}'"),
        value => show((T)value!));

    public static FormatException Refused(string reason) => new(reason.TrimEnd('.'));

    private static string? RefusalOfScore(object? score) => score is >= 0.0 and <= 1.0
        ? null
        : FormattableString.Invariant($"must be from 0 to 1, not {score}");

    private static string LowerCase(string text) => text.Trim().ToLowerInvariant();

    /// <summary>Changes only the value of <c>TOPIC=VALUE</c>: names are case-sensitive.</summary>
    private static string LowerCaseValue(string text) =>
        text.LastIndexOf('=') is > 0 and var end ? text[..end] + LowerCase(text[end..]) : text;

    /// <summary>Quotes a text as JSON does.</summary>
    public static string Quote(string text) =>
        $"\"{string.Concat(text.Select(c => c switch
        {
            '"' or '\\' => $"\\{c}",
            < ' ' => $"\\u{(int)c:x4}",
            _ => $"{c}",
        }))}\"";
}
