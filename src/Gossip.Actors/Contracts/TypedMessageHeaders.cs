namespace Gossip.Actors;

/// <summary>
/// The headers of a message that was deserialized. If they are passed on to a publish, their
/// content type describes that message, and not necessarily the new one.
/// </summary>
internal sealed class TypedMessageHeaders(IEnumerable<KeyValuePair<string, string>> headers)
    : Dictionary<string, string>(headers);
