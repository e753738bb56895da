namespace Gossip.Actors.Api.Contracts.Serialization;

/// <summary>
/// Marks the headers of a message that was deserialized. If they are passed on to a publish, their
/// content type describes that message, and not necessarily the new one.
/// </summary>
/// <remarks>
/// The mark is the dictionary's comparer and not a subclass, because applications put headers into
/// events and remote messages, whose serializers record the type.
/// </remarks>
internal static class TypedMessageHeaders
{
    public static IEqualityComparer<string> Mark { get; } = EqualityComparer<string>.Create(
        string.Equals, StringComparer.Ordinal.GetHashCode);

    /// <summary>Returns the first value of each header, marked if the body was deserialized.
    /// </summary>
    public static Dictionary<string, string> Of<T>(
        IEnumerable<KeyValuePair<string, string>> headers, T value)
    {
        var first = new Dictionary<string, string>(
            value is string or byte[] or ReadOnlyMemory<byte> ? null : Mark);
        foreach (var (name, text) in headers)
        {
            first.TryAdd(name, text);
        }

        return first;
    }

    public static bool AreMarked(IReadOnlyDictionary<string, string>? headers) =>
        headers is Dictionary<string, string> dictionary && dictionary.Comparer == Mark;
}
