namespace Gossip.Actors.Node.Deletion;

/// <summary>Finds the entity classes that have events or states in an entry.</summary>
internal static class EntityClasses
{
    /// <summary>Few, because every public topic is searched for <c>gossip doctor</c>.</summary>
    private const int RecentEntries = 64;

    private const int PageEntries = 1000;

    /// <summary>Returns their names. Entries of public topics have none that could be held.
    /// </summary>
    public static IEnumerable<string> In(Entry entry) => MayHaveAny(entry)
        ? entry.Payloads.Select(NameIn).OfType<string>()
        : [];

    /// <summary>Whether the newest entries of a topic, also a public one, have events.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public static Task<bool> AreRecentAsync(
        StoreAccess storage, DeliveryWatermarks watermarks, TopicId topic,
        CancellationToken stop) => AreAfterAsync(
        new(storage, watermarks, topic), watermarks.Of(topic) - RecentEntries,
        watermarks.Of(topic), _ => true, stop);

    /// <summary>Reads a whole topic, before a step that would delete its events.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public static Task<bool> AreInAsync(
        StoreAccess storage, DeliveryWatermarks watermarks, TopicId topic,
        CancellationToken stop) =>
        AreAfterAsync(new(storage, watermarks, topic), 0, watermarks.Of(topic), _ => true, stop);

    /// <summary>Whether the entries between two positions have events of some classes.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public static async Task<bool> AreAfterAsync(
        TopicReader reader, long after, long last, Func<string, bool> selects,
        CancellationToken stop)
    {
        for (var position = Math.Max(0, after); position < last;)
        {
            var page = await reader.ReadAsync(position, PageEntries, stop).ConfigureAwait(false);
            if (page.Any(found => NamesEntity(found.Entry)
                && found.Payloads.Select(NameIn).OfType<string>().Any(selects)))
            {
                return true;
            }

            position = page.IsEmpty ? last : page[^1].Position;
        }

        return false;
    }

    private static bool MayHaveAny(Entry entry) =>
        entry.Header.Log.Invitation != InvitationId.None && !entry.Header.IsPolicy
        && NamesEntity(entry);

    /// <summary>Searches the bytes, so that most entries are not decoded.</summary>
    private static bool NamesEntity(Entry entry) =>
        entry.PayloadList.Span.IndexOf("entity"u8) >= 0
        || entry.PayloadList.Span.IndexOf("checkpoint-of"u8) >= 0;

    private static string? NameIn(Payload payload)
    {
        var value = ValueOf(Payload.CheckpointPartHeader) is not null
            ? ValueOf(Payload.CheckpointHeader)
            : HasEvents(payload.Data.Span) ? ValueOf(Payload.EntityHeader) : null;
        return value?.Split('/', 2) is [var name, [_, ..]] && TopicActorNames.IsValid(name)
            ? name
            : null;

        string? ValueOf(string key) => payload.Headers.LastOrDefault(h => h.Key == key).Value;
    }

    /// <summary>
    /// Events are a JSON array of arrays. An application may give its own messages a header named
    /// "entity", and those must not stop retention.
    /// </summary>
    private static bool HasEvents(ReadOnlySpan<byte> data)
    {
        var space = " \t\r\n"u8;
        return data.TrimStart(space) is [(byte)'[', .. var rest]
            && rest.TrimStart(space) is [(byte)'[', ..];
    }
}
