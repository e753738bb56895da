using System.Globalization;
using Gossip.Actors.Protocol;
using Gossip.Actors.Threading;

namespace Gossip.Actors.Runtime;

/// <summary>Checks this node's writes, and gives them their key and version. Thread-safe.</summary>
internal sealed class LatestStamper(LatestReader reader, NodeClock clock)
{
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

    /// <exception cref="GossipException">latest-….</exception>
    public PublishOptions Stamp(string key, bool isDeletion, PublishOptions options)
    {
        Check(key);
        var version = NextVersion(key, LatestWrite.VersionAt(clock.Time.GetUtcNow()));
        return options with { Headers = HeadersOf(key, version, isDeletion, options.Headers) };
    }

    /// <exception cref="GossipException">latest-….</exception>
    public List<OutgoingMessage> Stamp(IEnumerable<LatestWrite> writes)
    {
        var now = LatestWrite.VersionAt(clock.Time.GetUtcNow());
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
