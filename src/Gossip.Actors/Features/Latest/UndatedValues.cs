using System.Collections.Immutable;
using System.Globalization;

namespace Gossip.Actors.Features.Latest;

/// <summary>
/// Corrects the expiry of the values that this node wrote before its clock was first set, as on a
/// device without a battery. Every node that has the time takes them for expired until then.
/// </summary>
internal sealed class UndatedValues(LatestParts parts, TopicRef topic, LatestReader reader)
{
    /// <summary>So many values share their writes to disk.</summary>
    private const int Concurrency = 256;

    /// <summary>Much longer than a topic needs to notice that the clock was set.</summary>
    private static readonly TimeSpan FormerClockLifetime = TimeSpan.FromDays(1);

    private bool _areCorrected;

    /// <summary>Writes those values again as soon as the node has the time.</summary>
    /// <exception cref="GossipException">An error of a publish.</exception>
    public async Task CorrectAsync(CancellationToken stop)
    {
        var now = parts.Node.Now.UnixMilliseconds;
        if (ClockJudge.WasNeverSet(now))
        {
            _areCorrected = false;
            return;
        }

        var mayWrite = parts.Facts.Policies.Of(topic.Id)?.MayWrite ?? topic.Name.IsPublic;
        if (_areCorrected || !mayWrite)
        {
            return;
        }

        foreach (var batch in FindUndated().Chunk(Concurrency))
        {
            var writes = batch.Select(value => parts.Publisher.PublishAsync(
                topic.Id, [Correct(value, now)], PublishOptions.Default, stop));
            await Task.WhenAll(writes).ConfigureAwait(false);
        }

        _areCorrected = true;
    }

    private List<KeyedWrite> FindUndated()
    {
        lock (reader.Gate)
        {
            return
            [
                .. reader.Table.Winners.Where(write => write.CanExpire
                    && ClockJudge.WasNeverSet(write.ExpiresAt)
                    && ClockJudge.WasNeverSet(write.Version / 1000)
                    && write.Dot.Log.Author == parts.Node.Self.Did),
            ];
        }
    }

    /// <summary>
    /// If the node no longer knows its former clock, all of the time to live is left. The version
    /// stays as low as it can, so that the value replaces only itself.
    /// </summary>
    private Payload Correct(KeyedWrite value, long now)
    {
        var formerNow = parts.Node.Clock.ReadRecentClocks(FormerClockLifetime)
            .Where(ClockJudge.WasNeverSet).Append(value.Version / 1000).Max();
        var content = MessageExpiry.Postpone(value.Content, now - formerNow);
        var version = (value.Version + 1).ToString(CultureInfo.InvariantCulture);
        ImmutableArray<KeyValuePair<string, string>> stamp =
            [new(LatestHeaders.Key, value.Key), new(LatestHeaders.Version, version)];
        return content with { Headers = content.Headers.AddRange(stamp) };
    }
}
