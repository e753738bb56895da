using System.Collections.Immutable;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.AspNetCore.Contracts;

namespace Gossip.AspNetCore.Api;

/// <summary>
/// The entries that this node delivered last, of all topics. A busy node delivers more than anybody
/// can read, so each look takes only the newest of the busiest topics.
/// </summary>
internal sealed class RecentEntries(GossipNode node)
{
    private const int EntriesMax = 10;
    private const int TopicsEachLook = 3;
    private const int EntriesEachTopic = 3;

    // What fits on a line.
    private const int TextBytesMax = 400;

    private readonly Dictionary<TopicName, long> _positions = [];
    private readonly Queue<(long Number, RecentEntryShape Entry)> _entries = new();
    private long _count;

    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task ReadAsync(ImmutableArray<TopicStatus> topics, CancellationToken stop)
    {
        var found = new List<RecentEntryShape>();
        foreach (var topic in topics
            .Where(topic => topic.Position > _positions.GetValueOrDefault(topic.Name))
            .OrderByDescending(topic => topic.Statistics.Newest)
            .Take(TopicsEachLook))
        {
            var after = Math.Max(
                _positions.GetValueOrDefault(topic.Name), topic.Position - EntriesEachTopic);
            var page = await ReadAsync(topic, after, stop);
            found.AddRange(page.Select(entry => Shape(topic.Name, entry)));
        }

        foreach (var topic in topics)
        {
            _positions[topic.Name] = topic.Position;
        }

        foreach (var entry in found.OrderBy(entry => entry.Time))
        {
            _entries.Enqueue((++_count, entry));
        }

        while (_entries.Count > EntriesMax)
        {
            _entries.Dequeue();
        }
    }

    public void AddTo(DashboardView view)
    {
        foreach (var (number, entry) in _entries)
        {
            view.Set($"entries/{number}", entry, entry.Topic);
        }
    }

    /// <summary>Moves on to the next position if this one lies in a gap after a restore.</summary>
    private async Task<ImmutableArray<DeliveredEntry>> ReadAsync(
        TopicStatus topic, long after, CancellationToken stop)
    {
        try
        {
            return await node.ReadAsync(topic.Name, after, EntriesEachTopic, stop);
        }
        catch (GossipException e)
            when (e.Code == GossipErrorCodes.PositionAhead && after < topic.Position)
        {
            return await ReadAsync(topic, after + 1, stop);
        }
    }

    private static RecentEntryShape Shape(TopicName topic, DeliveredEntry delivered)
    {
        var (header, payloads) = (delivered.Entry.Header, delivered.Entry.Payloads);
        return new(
            topic.Value, delivered.Position, $"{header.Log.Author}", header.Time, payloads.Length,
            payloads.IsEmpty ? null : PayloadText.Beginning(payloads[0].Data.Span, TextBytesMax));
    }
}
