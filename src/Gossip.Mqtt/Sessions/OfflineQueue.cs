using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using Gossip.Actors;

namespace Gossip.Mqtt.Sessions;

/// <summary>
/// Copies of all messages with QoS 1 or 2 between two cursors that match a set of filters. A
/// session that resumes is sent these, and need not read that part of the topic.
/// </summary>
/// <remarks>
/// It states a fact about the topic that is true on every node and never becomes false. Any node
/// may therefore write it at any time, and an outdated one only fails to fit the session's record.
/// </remarks>
/// <param name="Filters">A hash of the filters.</param>
/// <param name="Start">The cursor before the first message.</param>
/// <param name="End">The cursor up to which the topic has been searched.</param>
internal sealed record OfflineQueue(string Filters, string Start, string End)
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

    /// <summary>The filters for which messages wait while the session is absent.</summary>
    public static IEnumerable<string> FiltersOf(SessionRecord record) =>
        record.Subscriptions.Where(s => s is { IsShared: false, Qos: > 0 }).Select(s => s.Filter);

    public bool HasFiltersOf(SessionRecord record) => HashOf(record) == Filters;

    /// <summary>Whether a cursor is that of a client which has just received one of the copies.
    /// </summary>
    public bool HasMessageWith(string cursor) =>
        Messages.Exists(message => message.ToMessage().Cursor == cursor);

    /// <summary>Returns the part after a cursor that lies between the start and the end.</summary>
    public OfflineQueue After(string cursor, ResolvedStart resolved)
    {
        var rest = Messages.RemoveAll(message => resolved.Covers(message.ToMessage()));
        return With(rest) with { Start = cursor, IsFull = IsFull && rest.Count == Messages.Count };
    }

    public OfflineQueue Add(QueuedMessage message) =>
        this with { Messages = Messages.Add(message), Bytes = Bytes + message.Bytes.Length };

    public OfflineQueue WithoutExpired(DateTimeOffset now) =>
        With(Messages.RemoveAll(message => message.ExpiresAt <= now));

    private static string HashOf(SessionRecord record)
    {
        var filters = string.Join('\0', FiltersOf(record).Order(StringComparer.Ordinal));
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes(filters));
        return Convert.ToBase64String(hash, 0, 18);
    }

    private OfflineQueue With(ImmutableList<QueuedMessage> messages) =>
        this with { Messages = messages, Bytes = messages.Sum(message => message.Bytes.Length) };
}
