using System.Text;
using Gossip.Actors;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt;

/// <summary>
/// Lets an application publish and select messages with MQTT's names and filters, which Gossip
/// stores as subjects.
/// </summary>
public static class MqttNames
{
    /// <summary>The longest key of a latest-value topic.</summary>
    internal const int KeyBytesMax = 1024;

    internal const int SubjectBytesMax = 256;

    private const string EmptyLevel = "%";
    internal const string SubjectHeader = "subject";

    /// <summary>
    /// Returns the filter of a subscription or a consumer group that selects the messages of one or
    /// more MQTT filters, such as <c>sensors/+/temperature</c> or <c>alarms/#</c>.
    /// </summary>
    /// <remarks>
    /// Unlike in MQTT, a leading wildcard also matches names that begin with $. A name that is too
    /// long for a subject matches no filter.
    /// </remarks>
    /// <exception cref="ArgumentException">
    /// There is no filter, or one is invalid, shared or too long for a subject pattern.
    /// </exception>
    public static MessageSelector ToSelector(params IEnumerable<string> filters)
    {
        ArgumentNullException.ThrowIfNull(filters);
        List<string> patterns = [];
        foreach (var filter in filters)
        {
            if (RefusalOf(filter) is { } refusal)
            {
                throw new ArgumentException(
                    $"The MQTT filter '{filter}' cannot be used. {refusal}", nameof(filters));
            }

            patterns.Add(PatternOf(filter));

            // The filter a/# also matches a, but the pattern a.> does not.
            if (filter is [_, .., '/', '#'])
            {
                patterns.Add(PatternOf(filter[..^2]));
            }
        }

        return patterns.Count > 0
            ? new() { Subjects = [.. patterns.Distinct()] }
            : throw new ArgumentException("Pass at least one MQTT filter.", nameof(filters));
    }

    /// <summary>
    /// Returns the options with which a message to the MQTT topic reaches the subscribers of a
    /// name, such as <c>commands/pump-7</c>. The name is also its default partition key.
    /// </summary>
    /// <param name="name">An MQTT name of at most 1,024 bytes, without wildcards.</param>
    /// <param name="options">
    /// Further options. Pass headers here and do not replace them afterwards, because a name that
    /// is too long for a subject is stored in a header.
    /// </param>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    public static PublishOptions ToPublishOptions(string name, PublishOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(name);
        if (!TopicFilter.IsValidName(name) || Encoding.UTF8.GetByteCount(name) > KeyBytesMax)
        {
            throw new ArgumentException(
                $"'{name}' is not an MQTT name. A name has 1 to {KeyBytesMax} bytes, "
                + "and contains neither the wildcards + and # nor a null character.",
                nameof(name));
        }

        options ??= new();
        options = options with
        {
            Subject = ToSubject(name),
            PartitionKey = options.PartitionKey ?? name,
        };
        if (options.Subject is not null)
        {
            return options;
        }

        // The headers may come from a received message, whose subject would hide the name.
        var headers = options.Headers?.ToDictionary() ?? [];
        headers.Remove(SubjectHeader);
        headers[MqttHeaders.Name] = name;
        return options with { Headers = headers };
    }

    /// <summary>
    /// Returns the options with which a request to the MQTT topic reaches a connected MQTT 5 client
    /// that subscribes to a name, such as <c>commands/pump-7</c>.
    /// </summary>
    /// <param name="name">An MQTT name without wildcards, which must fit into a subject.</param>
    /// <param name="options">Further options, such as the timeout.</param>
    /// <exception cref="ArgumentException">The name is invalid or too long.</exception>
    public static GossipRequestOptions ToRequestOptions(
        string name, GossipRequestOptions? options = null)
    {
        var subject = ToPublishOptions(name).Subject ?? throw new ArgumentException(
            $"The MQTT name '{name}' is too long for a request, because its subject would have "
            + $"more than {SubjectBytesMax} bytes.",
            nameof(name));
        return (options ?? new()) with { Subject = subject };
    }

    /// <summary>
    /// Returns the MQTT name of a message, or null if it has none. A latest value whose subject is
    /// not that of a name has its key as its name.
    /// </summary>
    public static string? Of<T>(Message<T> message)
        where T : notnull
    {
        ArgumentNullException.ThrowIfNull(message);
        return Of(message.Subject, message.Headers);
    }

    /// <summary>
    /// Returns the subject of a name: <c>spBv1.0/Hall 2/</c> becomes <c>spBv1%2E0.Hall%202.%</c>.
    /// </summary>
    /// <returns>Null if the subject would have more than 256 bytes.</returns>
    public static string? ToSubject(string name)
    {
        var subject = HasEmptyLevel(name) || HasEscapes(name)
            ? string.Join('.', name.Split('/').Select(EncodeLevel))
            : name.Replace('/', '.');
        return Encoding.UTF8.GetByteCount(subject) <= SubjectBytesMax ? subject : null;
    }

    /// <summary>Returns the valid name whose subject this is, or null if there is none.</summary>
    public static string? FromSubject(string subject)
    {
        var name = subject.Contains('%', StringComparison.Ordinal)
            ? string.Join('/', subject.Split('.').Select(DecodeLevel))
            : subject.Replace('.', '/');

        // With a second spelling of a name, subject patterns and MQTT filters would disagree.
        return TopicFilter.IsValidName(name) && ToSubject(name) == subject ? name : null;
    }

    /// <param name="subject">The subject of a message.</param>
    /// <param name="headers">Its headers.</param>
    /// <param name="key">The key of a value, whose headers do not contain it.</param>
    internal static string? Of(
        string? subject, IReadOnlyDictionary<string, string> headers, string? key = null) =>
        (subject is null
            ? IfName(headers.GetValueOrDefault(MqttHeaders.Name))
            : FromSubject(subject))
        ?? IfName(key ?? headers.GetValueOrDefault(LatestHeaders.Key));

    private static string? IfName(string? text) =>
        TopicFilter.IsValidName(text) && PropertyHeaders.FitsPacket(text) ? text : null;

    private static string? RefusalOf(string filter) =>
        !TopicFilter.IsValid(filter)
            ? "A filter is not empty, + stands for a whole level, and # for the last one."
        : TopicFilter.IsShared(filter)
            ? "Leave out $share/NAME/, and use a consumer group to share the messages."
        : Encoding.UTF8.GetByteCount(PatternOf(filter)) > SubjectBytesMax
            ? $"Its subject pattern would have more than {SubjectBytesMax} bytes."
        : null;

    private static string PatternOf(string filter) => string.Join('.', filter.Split('/')
        .Select(level => level switch { "+" => "*", "#" => ">", _ => EncodeLevel(level) }));

    private static bool HasEmptyLevel(string name) =>
        name is [] or ['/', ..] or [.., '/'] || name.Contains("//", StringComparison.Ordinal);

    private static bool HasEscapes(string text)
    {
        foreach (var character in text)
        {
            if (IsEscaped(character))
            {
                return true;
            }
        }

        return false;
    }

    private static bool IsEscaped(char c) =>
        c is '%' or '.' or '*' or '>' || char.IsWhiteSpace(c) || char.IsControl(c);

    private static string EncodeLevel(string level) => level.Length == 0 ? EmptyLevel
        : HasEscapes(level) ? string.Concat(level.Select(Encode))
        : level;

    private static string Encode(char character) => IsEscaped(character)
        ? string.Concat(Encoding.UTF8.GetBytes([character]).Select(value => $"%{value:X2}"))
        : character.ToString();

    private static string DecodeLevel(string token) =>
        token == EmptyLevel ? "" : Uri.UnescapeDataString(token);
}
