using System.Collections.Concurrent;
using Gossip.Actors.Features.Groups.Rules;

namespace Gossip.Actors.Features.Groups;

/// <summary>
/// Finds the publishers that leave out a partition key which one worker's application would set.
/// The worker cannot add the key, because all workers must agree on a message's bucket.
/// Thread-safe.
/// </summary>
internal sealed class MissingKeys(NodeContext node)
{
    /// <summary>More names would hide the remedy.</summary>
    private const int PublishersMax = 8;

    /// <summary>A publisher that was corrected can come back as another node.</summary>
    private static readonly TimeSpan KeepTime = TimeSpan.FromHours(1);

    private readonly ConcurrentDictionary<(Did Author, Type Type), Last> _last = new();
    private volatile bool _hasAny;

    /// <summary>Must not throw: the report is no reason for a message to fail.</summary>
    public void Check(GroupDelivery delivery, object value, MessageTypes types)
    {
        var hasKey = delivery.Entry.Payloads[delivery.Index].HeaderOf(Buckets.KeyHeader) != null;
        if (hasKey ? !_hasAny : !ExpectsKey(value, types))
        {
            return;
        }

        // Buckets run side by side, so the position tells which message is the last.
        var source = (delivery.Entry.Entry.Header.Log.Author, value.GetType());
        var seen = new Last(delivery.Entry.Position, hasKey, node.Now.Elapsed);
        if (_last.ContainsKey(source)
            || (!hasKey && _last.Count(each => !each.Value.HasKey) < PublishersMax))
        {
            _last.AddOrUpdate(source, seen, (_, old) => old.Position > seen.Position ? old : seen);
            _hasAny = true;
        }
    }

    /// <param name="group">The name of the worker's group.</param>
    /// <param name="topic">Its topic.</param>
    /// <param name="seats">Knows the applications of a shared database.</param>
    public NodeProblem? FindProblem(string group, TopicName topic, GroupSeats? seats)
    {
        var now = node.Now.Elapsed;
        foreach (var old in _last.Where(each => now - each.Value.At >= KeepTime))
        {
            _last.TryRemove(old);
        }

        var sources = string.Join(", ", _last.Where(each => !each.Value.HasKey)
            .Select(each => $"{each.Key.Type.Name} from {NameOf(each.Key.Author, seats)}")
            .Order(StringComparer.Ordinal));
        return sources.Length == 0 ? null : new(
            NodeProblemCodes.PartitionKeyMissing,
            $"Consumer group '{group}' of '{topic}' gets messages without a partition key, and "
            + $"handles them in no particular order: {sources}.",
            "Call PartitionBy for these types in the application that publishes them. It has no "
            + "effect in a consumer.")
        {
            Topic = topic.Value,
            Subject = group,
        };
    }

    private static string NameOf(Did author, GroupSeats? seats) =>
        seats?.Find(author) is { } found
            ? $"the application '{found.Application}' (node {author})"
            : $"the node {author}";

    private static bool ExpectsKey(object value, MessageTypes types)
    {
        try
        {
            return types.PartitionKeyOf(value) is not null;
        }
#pragma warning disable CA1031 // The function is the application's, and has given no key.
        catch (Exception)
#pragma warning restore CA1031
        {
            return false;
        }
    }

    private sealed record Last(long Position, bool HasKey, TimeSpan At);
}
