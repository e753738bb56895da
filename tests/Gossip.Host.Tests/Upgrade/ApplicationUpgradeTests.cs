using Gossip.Actors;
using Gossip.Actors.Features.Requests;
using Gossip.Actors.Network.Remoting;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.AspNetCore.Tests.SignalR;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Gossip.Tests.Releases;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Host.Tests.Upgrade;

/// <summary>
/// Runs two instances of one web application: a process on the libraries of a release, and one on
/// the current build. Each has one client, through which the test controls it.
/// </summary>
[Slow]
public sealed class ApplicationUpgradeTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("gossip-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Theory]
    [WithRelease(Builds.LastRelease)]
    public Task Each_build_answers_the_requests_of_the_other(string release) =>
        RunBesideAsync(release, async (old, current) =>
        {
            await ExpectReplyAndErrorAsync(old, responder: PeerApplication.Current);
            await ExpectReplyAndErrorAsync(current, responder: PeerApplication.Old);
        });

    /// <summary>A caller uses the topic of requests until the direct route is set up.</summary>
    [Theory]
    [WithRelease(Builds.LastRelease)]
    public Task Requests_and_replies_go_directly_in_both_directions(string release) =>
        RunBesideAsync(release, (old, current, node) => Cluster.UntilAsync(
            async () =>
            {
                var before = await CountRelayedAsync(node);
                await ExpectReplyAndErrorAsync(old, responder: PeerApplication.Current);
                await ExpectReplyAndErrorAsync(current, responder: PeerApplication.Old);
                return await CountRelayedAsync(node) == before;
            },
            () => "requests and replies that are not in the topic"));

    [Theory]
    [WithRelease(Builds.LastRelease)]
    public Task Each_build_reaches_the_SignalR_clients_of_the_other(string release) =>
        RunBesideAsync(release, async (old, current) =>
        {
            await ExpectResultAndDeliveriesAsync(from: old, to: current);
            await ExpectResultAndDeliveriesAsync(from: current, to: old);
        });

    [Theory]
    [WithRelease(Builds.LastRelease)]
    public Task Each_build_evicts_the_cache_entries_that_the_other_changes(string release) =>
        RunBesideAsync(release, async (old, current) =>
        {
            await ExpectSingleEvictionsAsync(from: old, to: current);
            await ExpectSingleEvictionsAsync(from: current, to: old);
            foreach (var allowFailSafe in new[] { true, false })
            {
                await ExpectClearAsync(from: old, to: current, allowFailSafe);
                await ExpectClearAsync(from: current, to: old, allowFailSafe);
            }
        });

    private static async Task ExpectReplyAndErrorAsync(HubClient caller, string responder)
    {
        const string Request = nameof(PeerHub.RequestQuote);
        var reply = await CallAsync<string>(caller, Request, responder, "apple");
        var error = await CallAsync<string>(caller, Request, responder, "pear");

        Assert.Equal($"{responder} offers an apple to Zoë", reply);
        Assert.Equal($"sold-out: {responder} has no pear", error);
    }

    private static async Task<int> CountRelayedAsync(GossipNode node)
    {
        var topic = CompanionTopics.RequestsOf(TopicId.OfPublic(new(PeerApplication.QuoteTopic)));
        var entries = await node.ReadAsync(topic.Name, 0, 1000);
        Assert.InRange(entries.Length, 0, 999);
        return entries.SelectMany(entry => entry.Payloads).Count(
            message => Envelope.Of(message)?.Kind is EnvelopeKind.Request or EnvelopeKind.Reply);
    }

    private static async Task ExpectResultAndDeliveriesAsync(HubClient from, HubClient to)
    {
        // The call finds the client only after the instances have heard of each other.
        using var answering = to.Connection.On("Ask", () => "yes");
        await Cluster.UntilAsync(
            async () => await CallAsync<string?>(from, nameof(PeerHub.AskClient), to.Id) == "yes",
            () => "the result of the other instance's client");

        await CallAsync(from, nameof(PeerHub.SayToOthers), "to all");
        await CallAsync(from, nameof(PeerHub.AddToGroup), to.Id, "room");
        await CallAsync(from, nameof(PeerHub.SayToGroup), "room", "to the group");
        await CallAsync(from, nameof(PeerHub.RemoveFromGroup), to.Id, "room");
        await CallAsync(from, nameof(PeerHub.SayToGroup), "room", "to nobody");
        await CallAsync(from, nameof(PeerHub.SayToClient), to.Id, "to the client");

        await to.ExpectAsync("to all", "to the group", "to the client");
    }

    private static async Task ExpectSingleEvictionsAsync(HubClient from, HubClient to)
    {
        // A cache can drop all of its entries when it first hears of another instance.
        await ExpectEvictionAsync(from, to, nameof(PeerHub.RemoveEntry));
        await CallAsync(to, nameof(PeerHub.CacheLocally), "unchanged");

        await ExpectEvictionAsync(from, to, nameof(PeerHub.SetEntry));
        await ExpectEvictionAsync(from, to, nameof(PeerHub.ExpireEntry));
        await ExpectEvictionAsync(from, to, nameof(PeerHub.RemoveByTag));
        await ExpectEvictionAsync(from, to, nameof(PeerHub.RemoveEntry));

        // A cache that could not read the messages would have dropped this entry too.
        Assert.True(await IsCachedAsync(to, "unchanged"));
    }

    private static async Task ExpectEvictionAsync(HubClient from, HubClient to, string change)
    {
        var key = $"{change} by {from.Id}";
        await CacheAsync(to, key);
        await CallAsync(from, change, key);
        await WaitForEvictionAsync(to, key);
    }

    private static async Task ExpectClearAsync(HubClient from, HubClient to, bool allowFailSafe)
    {
        await CacheAsync(to, "any");
        await CallAsync(from, nameof(PeerHub.ClearCache), allowFailSafe);
        await WaitForEvictionAsync(to, "any");
    }

    /// <summary>Repeats the write if the instance is still applying an earlier change.</summary>
    private static Task CacheAsync(HubClient client, string key) => Cluster.UntilAsync(
        async () =>
        {
            await CallAsync(client, nameof(PeerHub.CacheLocally), key);
            return await IsCachedAsync(client, key);
        },
        () => $"'{key}' in the cache");

    private static Task WaitForEvictionAsync(HubClient client, string key) => Cluster.UntilAsync(
        async () => !await IsCachedAsync(client, key), () => $"the eviction of '{key}'");

    private static Task<bool> IsCachedAsync(HubClient client, string key) =>
        CallAsync<bool>(client, nameof(PeerHub.IsCached), key);

    private static Task CallAsync(HubClient client, string method, params object[] values) =>
        client.Connection.InvokeCoreAsync(method, values).WaitAsync(GossipProcess.Deadline);

    private static Task<T> CallAsync<T>(HubClient client, string method, params object[] values) =>
        client.Connection.InvokeCoreAsync<T>(method, values).WaitAsync(GossipProcess.Deadline);

    private Task RunBesideAsync(string release, Func<HubClient, HubClient, Task> test) =>
        RunBesideAsync(release, (old, current, _) => test(old, current));

    /// <summary>Passes the old and the current instance's client, and the current node, to a test.
    /// </summary>
    private async Task RunBesideAsync(
        string release, Func<HubClient, HubClient, GossipNode, Task> test)
    {
        var secret = Path.Combine(_directory.FullName, "member.secret");
        MemberSecret.CreateIfMissing(secret);
        await using var app = await PeerApplication.StartAsync(PeerApplication.Current, secret);
        var node = app.Services.GetRequiredService<GossipNode>();
        using var peer = new ReleasePeerProcess(release, secret, $"{node.Address}");
        try
        {
            var (oldUrl, url) = (await peer.ReadUrlAsync(), PeerApplication.GetHubUrl(app));
            await using var old = await HubClient.ConnectAsync(oldUrl, usesMessagePack: false);
            await using var current = await HubClient.ConnectAsync(url, usesMessagePack: false);
            await test(old, current, node);
        }
        finally
        {
            await app.StopAsync();
        }
    }
}
