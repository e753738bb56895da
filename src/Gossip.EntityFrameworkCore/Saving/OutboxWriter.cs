using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Gossip.Actors;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore;

/// <summary>Validates a message and adds its row to a context.</summary>
internal static class OutboxWriter
{
    private static long _calls;

    public static void Add(
        DbContext db, string topic, OutgoingMessage message, PublishOptions options)
    {
        var outbox = Outbox.Of(db);
        RefuseUnsupported(options);
        var entry = db.Add(CreateRow(outbox, topic, message, options));
        if (entry.Entity.Id > 0 && db.Database.IsRelational())
        {
            entry.State = EntityState.Detached;
            throw new InvalidOperationException(
                "The database must assign OutboxMessage.Id, because it orders the messages of all "
                + "instances. Configure it as an identity column instead of using HiLo.");
        }

        outbox.Commits.WakeAfterCommit(db, topic);
    }

    private static OutboxMessage CreateRow(
        Outbox outbox, string topic, OutgoingMessage message, PublishOptions options)
    {
        var id = options.MessageId ?? Guid.CreateVersion7(outbox.Time.GetUtcNow()).ToString("N");
        var delay = options.Delay > TimeSpan.Zero ? options.Delay.Value : TimeSpan.Zero;
        var dueAt = outbox.Clock.Now + (long)Math.Ceiling(delay.TotalMilliseconds);
        var serialized = outbox.Node.Serialize(topic, message with
        {
            MessageId = id,
            PartitionKey = options.PartitionKey,
            Subject = options.Subject,
            Headers = options.Headers,
            TimeToLive = Extend(options.TimeToLive, delay),
        });
        return new()
        {
            Topic = topic,
            MessageId = id,
            KeyHash = serialized.PartitionKey is { } key ? HashOf(key) : null,
            Peers = Math.Max(options.Acks.PeerCount, outbox.Options.Acks.PeerCount),
            DueAt = dueAt,
            NotBefore = delay > TimeSpan.Zero ? dueAt : 0,
            Headers = JsonSerializer.Serialize(serialized.Headers),
            Data = serialized.Data.ToArray(),
            CallNumber = Interlocked.Increment(ref _calls),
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
    private static long HashOf(string key) =>
        BinaryPrimitives.ReadInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(key)));
}
