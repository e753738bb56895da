using System.Globalization;
using System.Text;
using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Storage;
using Gossip.Mqtt.Telemetry;

namespace Gossip.Mqtt.Peers;

/// <summary>Knows which other nodes run a listener, and announces this one. Thread-safe.</summary>
/// <remarks>
/// The key <c>node/DID</c> has the id of the listener's run as text, and is empty after its end.
/// A header names the listener's memory topic, if it has one.
/// </remarks>
internal sealed class ListenerRoster(ListenerContext context, ListenerTopic topic)
{
    public static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private const string Prefix = "node/";
    private const string MemoryHeader = "mqtt-memory-topic";

    /// <summary>A node that has vanished without being removed counts for this long.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromDays(1);

    private static readonly TimeSpan RenewalInterval = TimeSpan.FromHours(1);

    /// <summary>A paused node learns only afterwards that its connections have ended.</summary>
    private static readonly TimeSpan JustLost = TimeSpan.FromSeconds(5);

    private readonly string _self = context.Node.Did.ToString();
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Entry> _nodes = [];

    private long? _announcedAt;
    private bool _isWithdrawn;

    /// <summary>This listener's memory topic, which the others must have too.</summary>
    public string? MemoryTopic { get; init; }

    /// <summary>The time of the latest announcement that was stored at the start, or null.
    /// </summary>
    public DateTimeOffset? AnnouncedBeforeStartAt { get; private set; }

    /// <summary>
    /// Whether a node that cannot be asked may have served clients. One that has announced its end
    /// may have run again while this node was down.
    /// </summary>
    public bool HasUnaskable =>
        Select(entry => entry is { Run: null, IsListed: true, HasMet: false }).Count > 0;

    public bool ReachesAll => !HasUnaskable && FindConnected().Count == Serving.Count;

    /// <summary>The runs of the other listeners, reachable or not.</summary>
    public List<long> Serving => RunsOf(Select(_ => true));

    /// <summary>The listeners that are connected, or were until a moment ago.</summary>
    public List<long> RecentlyConnected => RunsOf(Select(entry => entry.IsListed
        && (entry.LostAt is not { } at || context.Time.GetElapsedTime(at) < JustLost)));

    public static bool IsOwnKey(string key) => key.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Returns the listeners that can answer a request now.</summary>
    /// <param name="holder">
    /// The listener that has the client's connection. It also counts if other nodes relay for it.
    /// </param>
    public List<long> FindConnected(long? holder = null)
    {
        var connected = context.Node.ConnectedPeersOf(topic.Values.Topic);
        return RunsOf(Select(entry => connected.Contains(entry.Node)
            || (entry is { IsListed: false, LostAt: not null } && entry.Run == holder)));
    }

    /// <summary>Returns the run of a direct peer's listener, reachable or not, or null.</summary>
    public long? FindRun(string node) =>
        Select(entry => entry.Node == node && entry.IsListed).FirstOrDefault()?.Run;

    /// <summary>Reads the other listeners, and announces this one.</summary>
    public async Task OpenAsync(CancellationToken stop)
    {
        var announcements = await topic.Values.ListAsync(Prefix, cancellationToken: stop)
            .ConfigureAwait(false);
        AnnouncedBeforeStartAt = announcements.Max(stored => stored.Expires - Lifetime);
        foreach (var announcement in announcements)
        {
            Apply(announcement.Key, announcement);
        }

        // If the write fails, the next check repeats it.
        await CheckAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Applies a change of an announcement.</summary>
    public void Apply(string key, LatestValue<ReadOnlyMemory<byte>>? value)
    {
        var node = key[Prefix.Length..];
        var run = long.TryParse(
            value is null ? default : value.Value.Span, NumberStyles.HexNumber, null, out var id)
            ? id
            : (long?)null;
        using var scope = _gate.EnterScope();
        if (node != _self)
        {
            if (run is not null)
            {
                CompareMemoryTopics(EntryOf(node), value!.Headers.GetValueOrDefault(MemoryHeader));
            }

            EntryOf(node).Announce(run);
            EntryOf(node).HasMet |= value is null;
        }
        else if (run != context.Id)
        {
            _announcedAt = null;
        }
    }

    /// <summary>Notes a listener whose request has overtaken its announcement.</summary>
    public void Add(string node, long run)
    {
        using var scope = _gate.EnterScope();
        if (node != _self && EntryOf(node) is { Run: null } entry && entry.LastRun != run)
        {
            entry.Announce(run);
        }
    }

    /// <summary>Renews the announcement, and ends those of removed and replaced nodes.</summary>
    public async Task CheckAsync(CancellationToken stop)
    {
        foreach (var node in FindForgotten())
        {
            await WriteAsync(node, null, stop).ConfigureAwait(false);
        }

        if (TryBeginAnnouncement())
        {
            try
            {
                await WriteAsync(_self, context.Id, stop).ConfigureAwait(false);
            }
            catch (Exception)
            {
                using var scope = _gate.EnterScope();
                _announcedAt = null;
                throw;
            }
        }
    }

    /// <summary>Tells the others that they need no longer ask this listener.</summary>
    public Task WithdrawAsync(CancellationToken stop)
    {
        Volatile.Write(ref _isWithdrawn, true);
        return WriteAsync(_self, null, stop);
    }

    private static List<long> RunsOf(List<Entry> entries) =>
        [.. entries.Select(entry => entry.Run).OfType<long>()];

    /// <summary>Warns once of each difference, and again if it returns.</summary>
    private void CompareMemoryTopics(Entry entry, string? theirs)
    {
        var difference = theirs == MemoryTopic ? null : theirs ?? "none";
        if (difference is not null && difference != entry.OtherMemoryTopic)
        {
            context.Reports.Logger.MemoryTopicsDiffer(
                MemoryTopic ?? "none", entry.Node, MqttLog.Printable(difference));
        }

        entry.OtherMemoryTopic = difference;
    }

    private bool TryBeginAnnouncement()
    {
        using var scope = _gate.EnterScope();
        var isDue = !_isWithdrawn
            && (_announcedAt is not { } at || context.Time.GetElapsedTime(at) > RenewalInterval);
        _announcedAt = isDue ? context.Time.GetTimestamp() : _announcedAt;
        return isDue;
    }

    /// <summary>Returns the serving nodes that the node has dropped from its list of peers.
    /// </summary>
    private List<string> FindForgotten()
    {
        var connected = context.Node.ConnectedPeersOf(topic.Values.Topic).ToHashSet();
        var entries = Select(entry => entry is not { Run: null, HasMet: true });
        var listed = entries.TrueForAll(entry => connected.Contains(entry.Node))
            ? connected
            : [.. connected, .. ListKnownPeers()];
        List<string> forgotten = [];
        using var scope = _gate.EnterScope();
        foreach (var entry in entries)
        {
            if (entry is { IsListed: true, Run: not null } && !listed.Contains(entry.Node))
            {
                forgotten.Add(entry.Node);
            }

            entry.IsListed = listed.Contains(entry.Node);
            entry.HasMet |= connected.Contains(entry.Node);
            entry.LostAt = connected.Contains(entry.Node)
                ? null
                : entry.LostAt ?? context.Time.GetTimestamp();
        }

        return forgotten;
    }

    private IEnumerable<string> ListKnownPeers() => context.Node.Peers()
        .Select(peer => peer.Did).OfType<string>().Concat(NodePeers.ListMet(context.Node));

    private Task<PublishReceipt> WriteAsync(string node, long? run, CancellationToken stop)
    {
        var headers = run is null || MemoryTopic is null
            ? null
            : new Dictionary<string, string> { [MemoryHeader] = MemoryTopic };
        return topic.Values.PutAsync(
            Prefix + node,
            Encoding.ASCII.GetBytes(run?.ToString("x16", CultureInfo.InvariantCulture) ?? ""),
            PacedPublishes.Options with { TimeToLive = Lifetime, Headers = headers }, stop);
    }

    private Entry EntryOf(string node) =>
        _nodes.GetValueOrDefault(node) ?? (_nodes[node] = new(node));

    private List<Entry> Select(Func<Entry, bool> condition)
    {
        using var scope = _gate.EnterScope();
        return [.. _nodes.Values.Where(condition)];
    }

    private sealed class Entry(string node)
    {
        public string Node => node;

        /// <summary>Null if the node runs no listener that answers.</summary>
        public long? Run { get; private set; }

        /// <summary>The node's memory topic, if it was logged as different.</summary>
        public string? OtherMemoryTopic { get; set; }

        /// <summary>Whether the node is a direct peer, connected or not.</summary>
        public bool IsListed { get; set; }

        /// <summary>When a check first found the node not connected.</summary>
        public long? LostAt { get; set; }

        /// <summary>The newest run, also after its end.</summary>
        public long? LastRun { get; private set; }

        /// <summary>Whether the node was connected in this run, or has been gone for long.
        /// </summary>
        public bool HasMet { get; set; }

        public void Announce(long? run) =>
            (Run, LastRun, HasMet) = (run, run ?? LastRun, HasMet || Run is not null);
    }
}
