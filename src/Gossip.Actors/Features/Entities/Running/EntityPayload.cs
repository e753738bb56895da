using System.Buffers.Binary;
using System.Buffers.Text;
using System.Collections.Immutable;
using System.Text;
using Gossip.Actors.Features.Entities.History;

namespace Gossip.Actors.Features.Entities.Running;

/// <summary>
/// Writes the events of one command as a payload, and reads them: the data is JSON, the headers say
/// whose events they are and what their writer had applied.
/// </summary>
internal static class EntityPayload
{
    /// <summary>Header with the class's name, a slash, and the entity's id.</summary>
    public const string Entity = Payload.EntityHeader;

    /// <summary>Header of events with side effects: the store whose node performs them.</summary>
    public const string Origin = "origin";

    /// <summary>
    /// Header of events whose side effects take their keys from the id of the message. Those of
    /// earlier releases take them from its slot, and must keep them when they are repeated.
    /// </summary>
    public const string KeyedById = "keyed-by-id";

    private const string Seen = "seen";
    private const string SeenAt = "seen-at";
    private const string CommandId = "command-id";
    private const string Mark = "command-mark";

    /// <summary>
    /// Most logs whose newest entry a change names; of more, the oldest count as not applied.
    /// </summary>
    private const int SeenMax = 64;

    private const int IdBytes = 16;
    private const int SlotBytes = IdBytes + sizeof(long);

    /// <summary>Most bytes of an entity's id, and of a command's.</summary>
    public const int IdBytesMax = 256;

    public static bool IsId(string id) =>
        PublishKey.IsValid(id) && Encoding.UTF8.GetByteCount(id) <= IdBytesMax;

    public static string? HeaderOf(Payload payload, string name) =>
        payload.Headers.LastOrDefault(header => header.Key == name).Value;

    /// <summary>What follows "type/" in a header; null when it is of another class.</summary>
    public static string? NameIn(Payload payload, string header, string type) =>
        HeaderOf(payload, header) is { } value
        && value.StartsWith($"{type}/", StringComparison.Ordinal)
            ? value[(type.Length + 1)..]
            : null;

    /// <summary>Slots are named only where there may be checkpoints.</summary>
    public static Payload Write(
        string type, string id, string? commandId, IEnumerable<NewestChange> newest, byte[] events,
        bool namesSlots, CommandMark mark = default)
    {
        var headers = ImmutableArray.CreateBuilder<KeyValuePair<string, string>>(4);
        headers.Add(new(Entity, $"{type}/{id}"));
        var seen = newest.OrderByDescending(change => change.Stamp).Take(SeenMax).ToArray();
        var (ids, slots) = (new byte[seen.Length * IdBytes], new byte[seen.Length * SlotBytes]);
        foreach (var (i, (entry, log, seq, _)) in seen.Index())
        {
            BinaryPrimitives.WriteUInt128BigEndian(ids.AsSpan(i * IdBytes), entry);
            BinaryPrimitives.WriteUInt128BigEndian(slots.AsSpan(i * SlotBytes), log);
            BinaryPrimitives.WriteInt64BigEndian(slots.AsSpan((i * SlotBytes) + IdBytes), seq);
        }

        if (seen.Length > 0)
        {
            headers.Add(new(Seen, Base64Url.EncodeToString(ids)));
        }

        if (seen.Length > 0 && namesSlots)
        {
            headers.Add(new(SeenAt, Base64Url.EncodeToString(slots)));
        }

        if (commandId is not null)
        {
            headers.Add(new(CommandId, commandId));
        }

        if (mark.ToText() is { } text)
        {
            headers.Add(new(Mark, text));
        }

        return new(events, headers.DrainToImmutable());
    }

    /// <summary>Adds the headers of events with side effects.</summary>
    public static Payload WithEffects(Payload events, string origin)
    {
        var headers = events.Headers.Add(new(Origin, origin));
        var hasCommandId = HeaderOf(events, CommandId) is not null;
        return new(events.Data, hasCommandId ? headers : headers.Add(new(KeyedById, "1")));
    }

    /// <summary>Reads a payload of this class's entities; null when it is none.</summary>
    /// <param name="type">Name of the class.</param>
    /// <param name="entry">The entry that holds the payload.</param>
    /// <param name="log">Digest of the entry's log.</param>
    /// <param name="payload">The payload.</param>
    /// <param name="index">Its place in the entry.</param>
    public static (string Id, EntityChange Change)? Read(
        string type, Entry entry, UInt128 log, Payload payload, int index)
    {
        var (id, commandId) = (NameIn(payload, Entity, type), HeaderOf(payload, CommandId));
        return id is null || !IsId(id) || (commandId is not null && !IsId(commandId))
            || ItemsOf(HeaderOf(payload, Seen), IdBytes) is not { } entries
            || ItemsOf(HeaderOf(payload, SeenAt), SlotBytes) is not { } slots
            ? null
            : (id, new()
            {
                Entry = entry.Id.Hash.Prefix,
                Author = entry.Header.Log.Author,
                Log = log,
                Seq = entry.Header.Seq,
                Payload = index,
                Time = entry.Header.Time,
                Seen = [.. entries.Select(item => BinaryPrimitives.ReadUInt128BigEndian(item))],
                SeenAt = [.. slots.Select(ReadSlot)],
                CommandId = commandId,
                Mark = commandId is null ? default : CommandMark.Parse(HeaderOf(payload, Mark)),
                Events = payload.Data,
            });
    }

    private static SeenLog ReadSlot(byte[] item) => new(
        BinaryPrimitives.ReadUInt128BigEndian(item),
        BinaryPrimitives.ReadInt64BigEndian(item.AsSpan(IdBytes)));

    /// <summary>Splits a header into items of so many bytes; null when it is malformed.</summary>
    private static IEnumerable<byte[]>? ItemsOf(string? text, int bytes) => text is null ? []
        : Base64Url.IsValid(text, out var length)
            && length <= SeenMax * bytes && length % bytes == 0
            ? Base64Url.DecodeFromChars(text).Chunk(bytes)
            : null;
}
