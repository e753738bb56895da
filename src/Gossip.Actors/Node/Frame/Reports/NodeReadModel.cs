using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Text.Json;

namespace Gossip.Actors.Node.Frame.Reports;

/// <summary>
/// What status commands show: the latest state of each state machine, counters, recent refusals.
/// The node decides nothing by it; see <see cref="NodeFacts"/>.
/// </summary>
internal sealed class NodeReadModel
{
    private readonly long[] _refused = new long[Enum.GetValues<RefusalCode>().Length];
    private readonly long[] _counted = new long[Enum.GetValues<Counter>().Length];
    private readonly FrozenDictionary<(Counter Counter, string Label), StrongBox<long>> _labelled =
        (from counter in Enum.GetValues<Counter>()
         from label in CounterLabels.Of(counter)
         select (counter, label)).ToFrozenDictionary(key => key, _ => new StrongBox<long>());

    private readonly long[] _exceeded = new long[Enum.GetValues<LimitKind>().Length];
    private readonly ConcurrentDictionary<(Type Kind, TopicId Topic), StatusView> _latest = new();
    private long _restarts;

    public ImmutableArray<PeerView> Peers => Latest<StatusView.Peers>()?.All ?? [];

    public int PeersConnected => Peers.Count(p => p.IsConnected);

    /// <summary>The peers that are suspected of a partition, with their names and addresses.
    /// </summary>
    public ImmutableArray<PartitionView> Unreachable =>
    [
        .. from lost in Latest<StatusView.Partitions>()?.All ?? []
           let absent = Latest<StatusView.Peers>()?.Absent
               .FirstOrDefault(peer => $"{peer.Did}" == lost.Did)
           let listed = Peers.FirstOrDefault(peer => peer.Did == lost.Did)
           let address = absent?.ListenAddress ?? listed?.Address
           select lost with
           {
               Name = absent?.Name ?? listed?.Name,
               Address = string.IsNullOrEmpty(address) ? null : address,
           },
    ];

    public ImmutableDictionary<Did, PeerReputation> Reputations { get; private set; } =
        ImmutableDictionary<Did, PeerReputation>.Empty;

    public RecentRefusals Refusals { get; } = new();

    public ImmutableSortedDictionary<string, long> Counters =>
        Enum.GetValues<RefusalCode>()
            .Select(c => KeyValuePair.Create($"refused.{Kebab(c)}", Read(_refused, (int)c)))
            .Concat(Enum.GetValues<Counter>()
                .Where(c => CounterLabels.Of(c).Count == 0)
                .Select(c => KeyValuePair.Create(Kebab(c), Read(_counted, (int)c))))
            .Concat(_labelled.Select(c => KeyValuePair.Create(
                $"{Kebab(c.Key.Counter)}.{c.Key.Label}", Interlocked.Read(ref c.Value.Value))))
            .Append(KeyValuePair.Create("restarts", Interlocked.Read(ref _restarts)))
            .ToImmutableSortedDictionary(StringComparer.Ordinal);

    /// <summary>The latest view of a kind, of one topic for those that have one.</summary>
    public T? Latest<T>(TopicId topic = default)
        where T : StatusView => (T?)_latest.GetValueOrDefault((typeof(T), topic));

    public void Show(StatusView view)
    {
        switch (view)
        {
            case StatusView.Standings(var all):
                Reputations = all;
                break;
            case StatusView.OfPeer(var did, var reputation):
                Reputations = reputation == PeerReputation.Unknown
                    ? Reputations.Remove(did)
                    : Reputations.SetItem(did, reputation);
                break;
            default:
                _latest[(view.GetType(), TopicOf(view))] = view;
                break;
        }
    }

    public void CountRestart() => Interlocked.Increment(ref _restarts);

    public void Count(Counter counter, long amount, string? label = null) =>
        Interlocked.Add(
            ref (label is null
                ? ref _counted[(int)counter]
                : ref _labelled[(counter, label)].Value),
            amount);

    /// <inheritdoc cref="RecentRefusals.Add"/>
    public void Refuse(RefusalCode code, string detail, Did? unadmitted = null)
    {
        Interlocked.Increment(ref _refused[(int)code]);
        Refusals.Add(code, detail, unadmitted);
    }

    /// <summary>Records that a peer has a session, so its refused connections are history.
    /// </summary>
    public void NoteAdmitted(Did peer) => Refusals.Forget(peer);

    /// <summary>How often a limit was reached.</summary>
    public long Exceeded(LimitKind limit) => Read(_exceeded, (int)limit);

    public void Exceed(LimitKind limit, long amount) =>
        Interlocked.Add(ref _exceeded[(int)limit], amount);

    public static string Kebab<T>(T value) where T : struct, Enum =>
        JsonNamingPolicy.KebabCaseLower.ConvertName(value.ToString());

    private static TopicId TopicOf(StatusView view) => view switch
    {
        StatusView.Topic topic => topic.Id,
        StatusView.Delivery delivery => delivery.Id,
        StatusView.Policy policy => policy.Id,
        _ => default,
    };

    private static long Read(long[] counters, int index) =>
        Interlocked.Read(ref counters[index]);
}
