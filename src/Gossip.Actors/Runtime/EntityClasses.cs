using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>Finds the entity classes that have events or states in an entry.</summary>
internal static class EntityClasses
{
    /// <summary>Returns their names. Entries of public topics have none that could be held.
    /// </summary>
    public static IEnumerable<string> In(Entry entry) => MayHaveAny(entry)
        ? entry.Payloads.Select(NameIn).OfType<string>()
        : [];

    /// <summary>Searches the bytes, so that most entries are not decoded.</summary>
    private static bool MayHaveAny(Entry entry) =>
        entry.Header.Log.Invitation != InvitationId.None && !entry.Header.IsPolicy
        && (entry.PayloadList.Span.IndexOf("entity"u8) >= 0
            || entry.PayloadList.Span.IndexOf("checkpoint-of"u8) >= 0);

    private static string? NameIn(Payload payload)
    {
        var value = ValueOf(Payload.CheckpointPartHeader) is null
            ? ValueOf(Payload.EntityHeader)
            : ValueOf(Payload.CheckpointHeader);
        return value?.Split('/', 2) is [var name, [_, ..]] && TopicActors.IsName(name)
            ? name
            : null;

        string? ValueOf(string key) => payload.Headers.LastOrDefault(h => h.Key == key).Value;
    }
}
