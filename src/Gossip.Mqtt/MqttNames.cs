using System.Text;
using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt;

/// <summary>Converts between MQTT topic names and the subjects of Gossip messages.</summary>
public static class MqttNames
{
    private const int SubjectBytesMax = 256;
    private const string EmptyLevel = "%";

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
