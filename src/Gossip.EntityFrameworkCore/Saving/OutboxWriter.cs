using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore;

/// <summary>Validates a message and adds its row to a context.</summary>
internal static class OutboxWriter
{
    public static readonly OutgoingMessage Empty = OutgoingMessage.Of(Array.Empty<byte>());
    public static readonly RowInstructions Cancellation = new() { Cancels = true };

    private static long _calls;

    public static void Add(
        DbContext db, string topic, OutgoingMessage message, PublishOptions options,
        RowInstructions instructions)
    {
        var row = Prepare(DbOutbox.Of(db), topic, message, options, instructions);
        PendingKeys.ThrowIfMissingIn([row], db);
        Track(db, row);
    }

    public static void Cancel(DbContext db, string topic, string name) =>
        Add(db, topic, Empty, new() { DelayKey = name }, Cancellation);

    /// <summary>Returns the row of a valid message, which the context does not track yet.</summary>
    public static OutboxMessage Prepare(
        DbOutbox outbox, string topic, OutgoingMessage message, PublishOptions options,
        RowInstructions instructions)
    {
        RefuseUnsupported(options);
        if (outbox.Monitor.Refusal is { CorruptsRows: true } refusal)
        {
            throw new InvalidOperationException($"The outbox {refusal.Message}");
        }

        if (options.DelayKey is not null || options.Delay > TimeSpan.Zero)
        {
            // This only validates the key and the delay, which are not in the row's headers.
            outbox.Serialize(
                topic, Empty with { DelayKey = options.DelayKey, Delay = options.Delay });
            instructions = instructions with { Replaces = options.DelayKey is not null };
        }

        return CreateRow(outbox, topic, message, options, instructions);
    }

    public static void Track(DbContext db, OutboxMessage row)
    {
        TrackedRows.DetachFormerAttempt(db, row);
        var entry = db.Add(row);
        if (db.Database.IsRelational() && !entry.Property(added => added.Id).IsTemporary)
        {
            entry.State = EntityState.Detached;
            throw new InvalidOperationException(
                "The database must assign OutboxMessage.Id, because it orders the messages of all "
                + "instances. Make it an identity column, and not one with HiLo or without "
                + "generated values: call AddGossipTables after your own rules for keys.");
        }

        ContextState.Of(db).Topics.Add(row.Topic);
    }

    private static OutboxMessage CreateRow(
        DbOutbox outbox, string topic, OutgoingMessage message, PublishOptions options,
        RowInstructions instructions)
    {
        var id = options.MessageId ?? NodeRandom.NextTimeOrderedId(outbox.Time.GetUtcNow());
        var isDelayed = options.Delay > TimeSpan.Zero;
        var delay = isDelayed ? options.Delay!.Value : TimeSpan.Zero;
        var dueAt = outbox.Clock.Now + (long)Math.Ceiling(delay.TotalMilliseconds);
        var complete = message with
        {
            MessageId = id,
            PartitionKey = options.PartitionKey,
            Subject = options.Subject,
            Headers = options.Headers,
            TimeToLive = Extend(options.TimeToLive, delay),
            DelayKey = null,

            // The node refuses a delay that is not meant as none.
            Delay = isDelayed ? null : options.Delay,
        };
        var serialized = instructions.Cancels
            ? outbox.Serialize(topic, complete)
            : OutboxSpans.Create(topic, complete, outbox.Serialize);

        // A delayed row has no order with ordinary ones, so its failure must not hold them up.
        var orderKey = instructions.LatestKey ?? options.DelayKey ?? serialized.PartitionKey;
        var isApart = isDelayed || instructions.Replaces;
        var name = options.DelayKey ?? id;
        var content = new RowContent(serialized.Headers, instructions);
        return new()
        {
            Topic = topic,
            MessageId = name,
            HasRandomId = (options.DelayKey ?? options.MessageId) is null,
            KeyHash = orderKey is null || instructions.Cancels
                ? null
                : HashOf(isApart ? $"\0{orderKey}" : orderKey),
            Peers = Math.Max(options.Acks.PeerCount, outbox.Options.PeersMin),
            DueAt = dueAt,

            // The relay must see a replacement before the row that it replaces is due.
            NotBefore = isDelayed && !instructions.Replaces ? dueAt : 0,
            Headers = (isApart ? RowVersions.Stamp(content, outbox, topic, name) : content)
                .ToJson(),
            Data = serialized.Data.ToArray(),
            CallNumber = Interlocked.Increment(ref _calls),
            AddedIn = StrategyAttempt.Current,
            ZeroIds = instructions.Cancels ? [] : PendingKeys.ListZeroIds(serialized.Data, options),
        };
    }

    /// <summary>A time to live counts from the end of the delay. The node validates it.</summary>
    private static TimeSpan? Extend(TimeSpan? timeToLive, TimeSpan delay) =>
        timeToLive > TimeSpan.Zero && timeToLive < TimeSpan.MaxValue - delay
            ? timeToLive + delay
            : timeToLive;

    /// <summary>Lists what is supported, so that a new option is never dropped silently.</summary>
    private static void RefuseUnsupported(PublishOptions options)
    {
        var supported = new PublishOptions
        {
            Acks = options.Acks,
            MessageId = options.MessageId,
            PartitionKey = options.PartitionKey,
            Subject = options.Subject,
            Headers = options.Headers,
            TimeToLive = options.TimeToLive,
            Delay = options.Delay,
            DelayKey = options.DelayKey,
        };
        if (options != supported)
        {
            throw new ArgumentException(
                "The outbox does not support all of these options. Use MessageId instead of Key, "
                + "which applies to one node only. Leave out AcksTimeout, because a row stays "
                + "until its message is acknowledged.",
                nameof(options));
        }
    }

    /// <summary>Unlike a key, a hash has a fixed size and does not depend on a collation.</summary>
    public static long HashOf(string key) =>
        BinaryPrimitives.ReadInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(key)));
}
