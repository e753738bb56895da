using System.Globalization;
using Gossip.Actors.Features.Latest.Rules;

namespace Gossip.Actors.Features.Latest;

/// <summary>Checks this node's writes, and gives them their key and version. Thread-safe.</summary>
internal sealed class LatestStamper(LatestParts parts, TopicRef topic, LatestReader reader)
{
    private static readonly TimeSpan ClockCheckInterval = TimeSpan.FromMilliseconds(10);

    private static readonly string[] StampHeaders =
        [LatestHeaders.Key, LatestHeaders.Version, LatestHeaders.Deleted, SnapshotPart.Header];

    /// <summary>Removes the key that came with the headers of another message.</summary>
    public static Dictionary<string, string> WithoutStamp(
        IReadOnlyDictionary<string, string>? headers)
    {
        if (headers is null)
        {
            return [];
        }

        var copy = new Dictionary<string, string>(
            headers, TypedMessageHeaders.AreMarked(headers) ? TypedMessageHeaders.Mark : null);
        foreach (var name in StampHeaders)
        {
            copy.Remove(name);
        }

        return copy;
    }

    /// <summary>
    /// Waits briefly while a wrong clock could decide between two writes, because a version cannot
    /// be taken back. It never waits for members that cannot be reached.
    /// </summary>
    public async ValueTask WaitForClockAsync(CancellationToken stop)
    {
        var (node, patience) = (parts.Node, parts.Node.Options.Times.HandshakeTimeout);
        var begun = node.Now.Elapsed;
        while (node.Now.Elapsed - begun < patience && IsClockUnsettled(patience))
        {
            await Task.Delay(ClockCheckInterval, node.Time, stop).ConfigureAwait(false);
            parts.Storage.ThrowIfStopping();
        }
    }

    /// <exception cref="GossipException">latest-….</exception>
    public PublishOptions Stamp(string key, bool isDeletion, PublishOptions options)
    {
        Check(key);
        var version = NextVersion(key, LatestWrite.VersionAt(parts.Node.Clock.VersionTime));
        return options with { Headers = HeadersOf(key, version, isDeletion, options.Headers) };
    }

    /// <exception cref="GossipException">latest-….</exception>
    public List<OutgoingMessage> Stamp(IEnumerable<LatestWrite> writes)
    {
        var now = LatestWrite.VersionAt(parts.Node.Clock.VersionTime);
        var messages = new List<OutgoingMessage>();

        // A write without a version must also win over the earlier ones of its batch. An equal
        // version is enough for that, because the later place decides.
        var given = new Dictionary<string, long>();
        foreach (var write in writes)
        {
            ArgumentNullException.ThrowIfNull(write);
            var headers = write.Message.Headers;
            if (write.Key is not { } key)
            {
                messages.Add(headers is not null && Array.Exists(StampHeaders, headers.ContainsKey)
                    ? write.Message with { Headers = WithoutStamp(headers) }
                    : write.Message);
                continue;
            }

            Check(key, write.Version);
            var earlier = given.GetValueOrDefault(key);
            var version = write.Version ?? Math.Max(earlier, NextVersion(key, now));
            if (version > now)
            {
                given[key] = Math.Max(earlier, version);
            }

            headers = HeadersOf(key, version, write.IsDeletion, headers);
            messages.Add(write.Message with { Headers = headers });
        }

        return messages;
    }

    private static Dictionary<string, string> HeadersOf(
        string key, long version, bool isDeletion, IReadOnlyDictionary<string, string>? others)
    {
        var headers = WithoutStamp(others);
        headers[LatestHeaders.Key] = key;
        headers[LatestHeaders.Version] = version.ToString(CultureInfo.InvariantCulture);
        if (isDeletion)
        {
            headers[LatestHeaders.Deleted] = "true";
        }

        return headers;
    }

    private static void Check(string key, long? version = null)
    {
        LatestWrite.ValidateKey(key);
        if (version is < 0 or > KeyedWrite.GivenVersionMax)
        {
            throw new GossipException(
                "latest-version-invalid",
                "A version is a time in microseconds since 1970, from 0 to "
                + $"{KeyedWrite.GivenVersionMax}, not {version}.");
        }
    }

    /// <summary>
    /// A node that has just started is about to hear the clocks of those that it dials. In a
    /// dispute, its versions may be too low, so it must first have the writes that they replace.
    /// </summary>
    private bool IsClockUnsettled(TimeSpan patience)
    {
        var clock = parts.Node.Clock.Judge();
        if (!clock.AwaitsWitness)
        {
            // A node begins a topic of schedules as new if it has not heard of the members' yet.
            return clock.IsDisputed && (parts.Conditions.Check(topic.Id).IsSyncing
                || (CompanionTopics.SourceOfSchedules(topic.Name) is { } source
                    && parts.Conditions.Check(source).IsSyncing));
        }

        var dials = parts.Facts.Peers;
        var contact = parts.Facts.Contact.Read(parts.Node.Clock.Pauses);
        return clock.Reading.Elapsed - contact.ResumedAt < patience
            && (dials.IsEmpty || dials.Any(dial => dial is { IsDialed: true, Attempts: 0 }));
    }

    private long NextVersion(string key, long now)
    {
        lock (reader.Gate)
        {
            return reader.Table.NextVersion(key, Math.Max(0, now)) ?? throw new GossipException(
                "latest-version-invalid",
                "Another writer gave this key the highest possible version, so no write can "
                + "replace it. Use another key.");
        }
    }
}
