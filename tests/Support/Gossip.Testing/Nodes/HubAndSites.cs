using System.Text;
using Gossip.Actors;
using Gossip.Actors.Protocol;

namespace Gossip.Tests.Nodes;

/// <summary>
/// Real nodes with the presets of a fleet. Their timers for rounds and pings are too long to fire,
/// so whatever a test sees has happened without waiting for one.
/// </summary>
internal sealed class HubAndSites : IAsyncDisposable
{
    private static readonly GossipTimeoutOptions Times = new()
    {
        RoundInterval = TimeSpan.FromHours(1),
        RoundTimeout = TimeSpan.FromMinutes(1),
        PingInterval = TimeSpan.FromMinutes(30),
        IdleTimeout = TimeSpan.FromHours(1),
        HandshakeTimeout = TimeSpan.FromMinutes(10),
        RedialMax = TimeSpan.FromMilliseconds(250),
    };

    private readonly List<GossipNode> _hubs = [];

    public HubAndSites(bool onDisk = false) => Cluster = new(onDisk: onDisk) { Logs = Log };

    public LoggedWarnings Log { get; } = new();

    public Cluster Cluster { get; }

    /// <summary>The hub node that owns the topics.</summary>
    public GossipNode Hub => _hubs[0];

    public static Task UntilAsync(Func<bool> condition, string expected) =>
        Cluster.UntilAsync(() => Task.FromResult(condition()), () => expected);

    public static Task JoinedAsync(GossipNode node, TopicRef topic) => Cluster.UntilAsync(
        async () => (await node.TopicsAsync())
            .Any(joined => joined.Id == topic.Id && joined.Policy is { MayRead: true }),
        () => $"{topic.Name} is joined");

    public static Task<Receipt> PublishAsync(GossipNode node, TopicRef topic, string text) =>
        node.PublishAsync(topic.Name, new ReadOnlyMemory<byte>(Encoding.UTF8.GetBytes(text)));

    public static async Task<string[]> ReadAsync(GossipNode node, TopicRef topic) =>
    [
        .. (await node.ReadAsync(topic.Name, 0, 1000)).SelectMany(entry => entry.Payloads)
            .Select(payload => Encoding.UTF8.GetString(payload.Data.Span)),
    ];

    /// <summary>Waits until a node has exactly these messages of a topic, in this order.</summary>
    public static async Task ExpectAsync(GossipNode node, TopicRef topic, params string[] texts)
    {
        await JoinedAsync(node, topic);
        string[] found = [];
        await Cluster.UntilAsync(
            async () => (found = await ReadAsync(node, topic)).SequenceEqual(texts),
            () => $"{topic.Name} has [{string.Join(", ", found)}]");
    }

    public async Task<GossipNode> StartHubAsync(Func<GossipOptions, GossipOptions>? with = null)
    {
        var hub = await StartAsync($"hub-{_hubs.Count}", GossipPreset.Hub, options =>
        {
            options = options with { MemberSecretFile = Cluster.DirectoryOf("hub.secret") };
            return with?.Invoke(options) ?? options;
        });
        _hubs.Add(hub);
        return hub;
    }

    /// <summary>Starts a node that dials all hub nodes. Nothing invites it yet.</summary>
    public Task<GossipNode> StartSiteAsync(
        string name, Func<GossipOptions, GossipOptions>? with = null) =>
        StartAsync(name, GossipPreset.Site, with ?? (options => options));

    /// <summary>Creates a topic in which all hub nodes and these keys can write.</summary>
    public async Task<TopicRef> CreateAsync(string label, params Did[] writers)
    {
        var topic = await Hub.Policies.CreateAsync(label, new());
        foreach (var other in _hubs.Skip(1))
        {
            await Hub.Policies.InviteAsync(topic.Name, other.Did, new());
            await Hub.Policies.AppointAsync(topic.Name, other.Did, PolicyRole.Successor);
        }

        foreach (var writer in writers)
        {
            await Hub.Policies.InviteAsync(topic.Name, writer, new());
        }

        return topic;
    }

    public Task InviteReaderAsync(TopicRef topic, Did reader) =>
        Hub.Policies.InviteAsync(topic.Name, reader, new() { Writes = false });

    public async ValueTask DisposeAsync()
    {
        await Cluster.DisposeAsync();
        Log.Dispose();
    }

    private Task<GossipNode> StartAsync(
        string name, GossipPreset preset, Func<GossipOptions, GossipOptions> with) =>
        Cluster.StartAsync(
            name,
            options => with(options with
            {
                Preset = preset,
                Times = Times,
                JoinOffersFrom = [.. _hubs.Select(hub => hub.Did)],
            }),
            [.. _hubs]);
}
