using System.Collections.Immutable;
using Gossip.Actors.Api;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Access;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Storage;

namespace Gossip.TestKit.Cluster;

/// <summary>Finds what keeps several hosts from being idle at the same time.</summary>
internal static class HostWork
{
    /// <summary>
    /// Work can move to a host that has already been asked. So the hosts are idle only if all had
    /// every message before they were asked, and no store has got another one since.
    /// </summary>
    public static async Task<List<string>> FindAsync(List<TestHost> hosts, CancellationToken stop)
    {
        if (hosts.Count == 0)
        {
            throw new InvalidOperationException(
                "No host is running. A WebApplicationFactory starts its host when you create a "
                + "client or use its services.");
        }

        if (hosts.Find(host => host.Node is null) is { } starting)
        {
            return [$"{starting.Label} has not started its consumers."];
        }

        var before = await ReadAsync(hosts, stop).ConfigureAwait(false);
        List<string> work =
            [.. FindUnconnected(hosts), .. FindUnjoined(hosts, before), .. FindLacking(before)];

        // A request leaves no message, and its responder can write to the outbox of any host.
        // After one round without work, no handler is running that could still send one.
        for (var round = 0; round < 2 && work.Count == 0; round++)
        {
            foreach (var host in hosts)
            {
                var found = await host.Node!.Idle.FindWorkAsync(stop).ConfigureAwait(false);
                work.AddRange(found.Select(text => $"{host.Label}: {text}"));
            }
        }

        var after = work.Count == 0 ? await ReadAsync(hosts, stop).ConfigureAwait(false) : before;
        return after.Select(copy => copy.End).SequenceEqual(before.Select(copy => copy.End))
            ? work
            : [IdleWait.StillPublishing];
    }

    private static IEnumerable<string> FindUnconnected(List<TestHost> hosts) =>
        from host in hosts
        from other in hosts
        where other != host
            && !host.Node!.Contact.Links.Values.Any(link => link.Member == other.Node!.Did)
        select $"{host.Label} is not connected to {other.Label}.";

    private static IEnumerable<string> FindUnjoined(List<TestHost> hosts, List<TopicCopy> copies) =>
        from host in hosts
        where host.Node!.Options.JoinsMemberTopics
        from topic in copies.Select(copy => copy.Topic.Name).Distinct()
        where TopicOffer.IsOffered(topic) && host.Node!.Find(topic) is null
        select $"{host.Label} has not joined topic '{topic}'.";

    private static IEnumerable<string> FindLacking(List<TopicCopy> copies) =>
        from copy in copies
        where copies.Where(other => other.Topic.Id == copy.Topic.Id)
            .SelectMany(other => other.Entries)
            .Any(held => held.Entry.PayloadCount > 0 && !held.Entry.Header.IsPolicy
                && !copy.Host.Node!.HasDelivered(copy.Topic.Id, held.Entry.Dot))
        select $"{copy.Host.Label} lacks messages of topic '{copy.Topic.Name}'.";

    /// <summary>The status of a node may not yet include a publish, but its store does.</summary>
    private static async Task<List<TopicCopy>> ReadAsync(
        List<TestHost> hosts, CancellationToken stop)
    {
        List<TopicCopy> copies = [];
        foreach (var host in hosts)
        {
            var store = host.Node!.RoutedStore;
            var topics = await store.TopicsAsync(stop).ConfigureAwait(false);
            foreach (var topic in topics.Where(
                topic => CompanionTopics.SourceOfRequests(topic.Name) is null))
            {
                var entries = await store
                    .ReadDeliveredAsync(topic.Id, 0, int.MaxValue, int.MaxValue, stop)
                    .ConfigureAwait(false);
                copies.Add(new(host, topic, entries));
            }
        }

        return copies;
    }

    private sealed record TopicCopy(
        TestHost Host, TopicRef Topic, ImmutableArray<DeliveredEntry> Entries)
    {
        public long End => Entries.IsEmpty ? 0 : Entries[^1].Position;
    }
}
