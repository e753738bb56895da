using System.Collections.Concurrent;
using System.Reflection;
using Gossip.Actors;
using Gossip.Actors.Diagnosis;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Storage;
using Gossip.Tests.Hostile;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Diagnosis;

/// <summary>
/// Author — relay — reader, in a line; and four that only the author knows: one that is blocked,
/// one that is gone, one whose store fails for some topics, and one in good order.
/// </summary>
public sealed class BrokenNetwork : IAsyncLifetime
{
    private static readonly CancellationToken Go = CancellationToken.None;
    public static readonly TopicName Regional = new("regional");
    private readonly Cluster _cluster = new(onDisk: false);
    private readonly List<HostilePeer> _peers = [];
    private readonly List<GossipNode> _guests = [];

    public GossipNode Author { get; private set; } = null!;

    public GossipNode Relay { get; private set; } = null!;

    public GossipNode Reader { get; private set; } = null!;

    public GossipNode Outsider { get; private set; } = null!;

    public GossipNode Faulty { get; private set; } = null!;

    /// <summary>That of the faulty node.</summary>
    public IEntryStore Store { get; } = DispatchProxy.Create<IEntryStore, FaultyStore>();

    /// <summary>What happens when the faulty node writes to a topic.</summary>
    public ConcurrentDictionary<TopicId, Exception> Faults => ((FaultyStore)(object)Store).Faults;

    public Did Blocked { get; private set; } = null!;

    public Did Gone { get; private set; } = null!;

    /// <summary>An entry that the reader was not there to be sent.</summary>
    public Receipt First { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        Relay = await _cluster.StartAsync("relay", null);
        Outsider = await _cluster.StartAsync("outsider", null);
        Faulty = await _cluster.StartAsync("faulty", null, Store);
        var blocked = await _cluster.StartAsync("blocked", null);
        var gone = await _cluster.StartAsync("gone", null);
        (Blocked, Gone) = (blocked.Did, gone.Did);
        Author = await _cluster.StartAsync(
            "author",
            o => o with
            {
                Region = "eu",
                TopicScopes = [new(Regional.Value, TopicScope.Region)],
                Sizes = o.Sizes with { ActorFailuresMax = 1 },
                Times = o.Times with { PullTimeout = TimeSpan.FromSeconds(1) },
            },
            Relay, Outsider, Faulty, blocked, gone);
        await Cluster.UntilAsync(
            async () => Author.Status().PeersConnected == 5
                && (await Cluster.StatusAsync(Author)).Lags.Length == 5,
            () => "not connected, or not subscribed");
        await _cluster.StopAsync(gone);
        await Author.BlockAsync(Blocked, "noisy", Go);
        First = await Author.PublishAsync(Cluster.Topic, "first"u8.ToArray(), Go);
        await HasAsync(Relay, First);
        Reader = await _cluster.StartAsync("reader", null, Relay);
        await HasAsync(Reader, First);
    }

    public async Task DisposeAsync()
    {
        await LeaveAsync();
        await _cluster.DisposeAsync();
    }

    public static Task HasAsync(GossipNode node, Receipt receipt) => Cluster.UntilAsync(
        async () => await node.FindAsync(receipt.Entry, Go) is not null, () => "not there");

    /// <summary>A peer of the author that does what a test says, until all such peers leave.
    /// </summary>
    internal async Task<HostilePeer> MeetAsync(bool isBasic = true)
    {
        var peer = await HostilePeer.MeetAsync(
            Author.Address!, null,
            hello => isBasic ? hello : hello with { Level = ProtocolLimits.Level });
        _peers.Add(peer);
        return peer;
    }

    /// <summary>
    /// Starts a node that dials the author, until all such nodes leave. Its settings can use the
    /// path of a secret.
    /// </summary>
    internal async Task<GossipNode> JoinAsync(
        string name, Func<GossipOptions, string, GossipOptions> change)
    {
        var secret = _cluster.DirectoryOf($"{name}.secret");
        _guests.Add(await _cluster.StartAsync(name, o => change(o, secret), Author));
        return _guests[^1];
    }

    internal async Task LeaveAsync()
    {
        foreach (var guest in _guests)
        {
            await _cluster.StopAsync(guest);
        }

        _guests.Clear();
        foreach (var peer in _peers)
        {
            await peer.DisposeAsync();
        }

        _peers.Clear();
    }

    /// <summary>
    /// Asks until this code comes first, since faults take a moment to show; for so long at most.
    /// </summary>
    internal static async Task<EntryDiagnosis> AskAsync(
        Question question, string code, TimeSpan patience)
    {
        var started = TimeProvider.System.GetTimestamp();
        while (true)
        {
            var found = await question.At.DiagnoseAsync(
                question.Entry, question.To, question.Topic, Go);
            if (CodeOf(found) == code || TimeProvider.System.GetElapsedTime(started) > patience)
            {
                return found;
            }

            await Task.Delay(TimeSpan.FromMilliseconds(20), TimeProvider.System);
        }
    }

    /// <summary>The first code; Q2 if the node has the entry and nothing is wrong.</summary>
    internal static string CodeOf(EntryDiagnosis found) => found.Findings switch
    {
        [var first, ..] => first.Code,
        _ => found.Verdict == DiagnosisVerdict.Delivered ? "Q2" : "none",
    };
}
