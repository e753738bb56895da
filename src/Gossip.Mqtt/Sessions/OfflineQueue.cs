using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;

namespace Gossip.Mqtt.Sessions;

/// <summary>
/// Copies of all messages between two cursors that a set of subscriptions gets with QoS 1 or 2. A
/// session that resumes is sent these, and need not read that part of the topic.
/// </summary>
/// <remarks>
/// It states a fact about the topic that is true on every node and never becomes false. Any node
/// may therefore write it at any time, and an outdated one only fails to fit the session's record.
/// </remarks>
/// <param name="Subscriptions">A hash of the subscriptions.</param>
/// <param name="Start">The cursor before the first message.</param>
/// <param name="End">The cursor up to which the topic has been searched.</param>
internal sealed record OfflineQueue(string Subscriptions, string Start, string End)
{
    public ImmutableList<QueuedMessage> Messages { get; private init; } = [];

    /// <summary>The size of the messages.</summary>
    public int Bytes { get; private init; }

    /// <summary>The entries that retention deleted before they were searched.</summary>
    public long Missed { get; init; }

    /// <summary>Whether the message after <see cref="End"/> found no room.</summary>
    public bool IsFull { get; init; }

    public static OfflineQueue EmptyFor(SessionRecord record) =>
        new(HashOf(record), record.Cursor, record.Cursor);

    /// <summary>Returns the part that a session still lacks, or null if it does not fit.</summary>
    public OfflineQueue? RemainderFor(SessionRecord record)
    {
        if (HashOf(record) != Subscriptions)
        {
            return null;
        }

        if (record.Cursor == Start)
        {
            return this;
        }

        var received = Messages.FindIndex(message => message.Cursor == record.Cursor) + 1;
        var rest = Messages.RemoveRange(0, received);
        return received == 0 ? null : With(rest) with { Start = record.Cursor, IsFull = false };
    }

    public OfflineQueue Add(QueuedMessage message) =>
        this with { Messages = Messages.Add(message), Bytes = Bytes + message.Bytes.Length };

    public OfflineQueue WithoutExpired(DateTimeOffset now) =>
        With(Messages.RemoveAll(message => message.ExpiresAt <= now));

    private static string HashOf(SessionRecord record)
    {
        var lines = record.Subscriptions.Where(s => s is { IsShared: false, Qos: > 0 })
            .Select(s => $"{s.NoLocal} {s.Filter}").Order(StringComparer.Ordinal);
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', lines)));
        return Convert.ToBase64String(hash, 0, 18);
    }

    private OfflineQueue With(ImmutableList<QueuedMessage> messages) =>
        this with { Messages = messages, Bytes = messages.Sum(message => message.Bytes.Length) };
}
