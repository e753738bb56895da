using System.Collections.Immutable;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Node.Lifecycle;

/// <summary>
/// Keeps a stopping node connected while members fetch the entries that only it holds, and logs
/// what remains. It uses what peers have claimed anyway, so it sends nothing for each log.
/// </summary>
internal sealed class Evacuation(
    NodeContext node, NodeFacts facts, CarriedTopics topics, MachineCalls calls, EntryTracer tracer,
    PeerCopies copies, PeerExpectations expectations, IReadOnlyList<IEvacuationPart> features,
    StopPlan plan)
{
    /// <summary>After so many rounds without progress, members do not want the rest.</summary>
    private const int IdleRoundsMax = 3;

    /// <summary>More names would make a log line unreadable, so the others are counted.</summary>
    private const int NamesMax = 10;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>What no member has claimed so far, in each topic that has such entries.</summary>
    private readonly Dictionary<TopicId, SoleCopies> _remaining = [];

    /// <summary>What connected members are still expected to fetch, in each topic.</summary>
    private readonly Dictionary<TopicId, SoleCopies> _awaited = [];

    /// <summary>Entries that arrive later come from a peer, which therefore holds them.</summary>
    private readonly Dictionary<TopicId, SoleCopies> _heldAtStart = [];

    /// <summary>For each member, an entry of a shared topic about which it can be asked.</summary>
    private readonly Dictionary<Did, (TopicId Topic, Dot Dot)> _members = [];

    private readonly HashSet<Did> _stopping = [];
    private bool _isAnnounced;

    private IEnumerable<SoleCopies> Fetchable => _awaited.Values.Where(IsFetchable);

    /// <summary>A site's bootstrap address is that of its hub, which may be away for long.
    /// </summary>
    private bool HasOrExpectsMembers => copies.KnownMembers.Any(key => key != node.Self.Did)
        || (expectations.HasBootstrap && !node.Options.IsSite)
        || (expectations.DiscoversPeers && expectations.CanHaveMembers);

    public static void AddTo(
        NodeFrame frame, StoreLifetime store, Publisher publisher, EntryTracer tracer,
        PeerCopies copies, PeerExpectations expectations)
    {
        var (node, ended) = (frame.Node, frame.System.WhenTerminated);
        var features = frame.Roles.Of<IEvacuationPart>();
        var evacuation = new Evacuation(
            node, frame.Facts, frame.Topics, frame.Calls, tracer, copies, expectations, features,
            frame.Lifecycle.Plan);
        frame.Lifecycle.OnStop(StopStage.Evacuation, async stop =>
        {
            await stop.WaitAsync(Task.WhenAll(features.Select(feature => feature.FinishAsync())))
                .ConfigureAwait(false);
            frame.Storage.BeginStop();
            publisher.Close();
            var writes = FinishWritesAsync(stop);
            await writes.WaitAsync(stop.Plan.Writes, node.Time)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var running = evacuation.RunAsync(store, stop.EvacuationDeadline).IgnoreFailureAsync();
            await stop.WaitAsync(Task.WhenAny(running, ended)).ConfigureAwait(false);
            await writes.ConfigureAwait(false);
        });

        async Task FinishWritesAsync(NodeStop stop)
        {
            await stop.WaitAsync(frame.Outputs.Calls.IdleAsync()).ConfigureAwait(false);
            await stop.WaitAsync(frame.Calls.FlushPushesAsync(ended)).ConfigureAwait(false);
        }
    }

    /// <param name="store">Whether the entries outlive this node.</param>
    /// <param name="deadline">Ends the wait for members.</param>
    private async Task RunAsync(StoreLifetime store, CancellationToken deadline)
    {
        if (expectations.NeedsEvacuation)
        {
            await EvacuateAsync(store, deadline).ConfigureAwait(false);
        }

        // A node in memory that can have no peers, as in a test, is meant to lose its work.
        if (store == StoreLifetime.Deployment
            || (store == StoreLifetime.Process && !expectations.IsStandalone))
        {
            foreach (var feature in features)
            {
                feature.ReportUnfinished(HasStayingMember);
            }
        }
    }

    public static string Join(List<string> names, string kind) =>
        string.Join(", ", names.Take(NamesMax))
        + (names.Count > NamesMax ? $", and those in {names.Count - NamesMax} more {kind}" : "");

    private static bool IsFetchable(SoleCopies sole) => !sole.Peers.IsEmpty && !sole.Slots.IsEmpty;

    private async Task EvacuateAsync(StoreLifetime store, CancellationToken deadline)
    {
        try
        {
            foreach (var topic in topics.All.Where(topic => !topics.IsStopped(topic.Id)))
            {
                _heldAtStart[topic.Id] = await FindAsync(topic.Id, []).ConfigureAwait(false);
            }

            await CountAsync().ConfigureAwait(false);
            await ServeAsync(store, deadline).ConfigureAwait(false);
            await ReportAsync(store).ConfigureAwait(false);
        }
        catch (GossipException)
        {
            // The state machine has failed, which is logged. The node must stop nevertheless.
            Report(store, _remaining);
        }
    }

    private async Task ServeAsync(StoreLifetime store, CancellationToken deadline)
    {
        var joinsEnd = node.Now.Elapsed + plan.Joins;
        try
        {
            do
            {
                await WaitForMembersAsync(deadline).ConfigureAwait(false);
            }
            while ((store != StoreLifetime.Shared
                    && await WaitForFewerAsync(AwaitsFirstPeer, TimeSpan.MaxValue, deadline)
                        .ConfigureAwait(false))
                || await WaitForFewerAsync(AwaitsJoin, joinsEnd, deadline).ConfigureAwait(false)
                || (store is StoreLifetime.Deployment or StoreLifetime.Process
                    && await ExcludeStoppingAsync(deadline).ConfigureAwait(false)));
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested)
        {
            await CountAsync().ConfigureAwait(false);
        }
    }

    /// <summary>A round shows a member what it lacks, and this node what the member has.</summary>
    private async Task WaitForMembersAsync(CancellationToken deadline)
    {
        for (var idle = 0; idle < IdleRoundsMax && Fetchable.Any();)
        {
            var before = Fetchable.Sum(sole => sole.Entries);
            Task rounds = Task.WhenAll(
                Fetchable.SelectMany(sole => sole.Peers).Distinct().Select(CompareAsync).ToArray());
            while (Fetchable.Any())
            {
                await rounds.WaitAsync(CheckInterval, node.Time, deadline)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                var hasCompared = rounds.IsCompleted;
                deadline.ThrowIfCancellationRequested();
                await CountAsync().ConfigureAwait(false);
                if (hasCompared)
                {
                    break;
                }

                AnnounceOnce();
            }

            idle = Fetchable.Sum(sole => sole.Entries) < before ? 0 : idle + 1;
        }
    }

    /// <summary>
    /// Waits for members to share some topics, and returns true as soon as fewer are awaited.
    /// </summary>
    private async Task<bool> WaitForFewerAsync(
        Func<TopicId, bool> isAwaited, TimeSpan until, CancellationToken deadline)
    {
        var awaited = _remaining.Keys.Count(isAwaited);
        while (awaited > 0 && node.Now.Elapsed < until)
        {
            await Task.Delay(CheckInterval, node.Time, deadline).ConfigureAwait(false);
            await CountAsync().ConfigureAwait(false);
            if (_remaining.Keys.Count(isAwaited) < awaited)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>A short job can stop before a running member has answered its first dial.</summary>
    private bool AwaitsFirstPeer(TopicId topic) =>
        _awaited[topic].Peers.IsEmpty && !topics.NameOf(topic).IsInMemory
        && facts.Peers.Any(peer => peer switch
        {
            { IsDialed: false } => false,
            { IsConnected: true, Successes: <= 1 } =>
                TimeSpan.FromMilliseconds(node.Now.UnixMilliseconds - peer.LastSeen).Duration()
                    < plan.Greeting,
            _ => peer is { Successes: 0, LastError: null },
        });

    /// <summary>
    /// The sessions have offered each topic when this node joined it. Dead letters and schedules
    /// are joined after the topic to which they belong.
    /// </summary>
    private bool AwaitsJoin(TopicId topic)
    {
        var (name, awaited) = (topics.NameOf(topic), _awaited[topic]);
        return awaited.Peers.IsEmpty && !name.IsInMemory
            && topics.FindReport(CompanionTopics.SourceOf(name) ?? topic) is { } source
            && facts.FindFollowers(node.Self, source.Name, source.Scope).Any(peer =>
                !_stopping.Contains(peer.Did) && !awaited.Uncounted.Shorter.Contains(peer.Did));
    }

    private async Task CompareAsync(Did peer)
    {
        Task round = calls.CallAsync<ImmutableArray<SyncResult>>(
            new MachineId.AntiEntropy(), call => new Signal.SyncAsked(call, peer));
        await round.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private void AnnounceOnce()
    {
        if (!_isAnnounced && Fetchable.Sum(sole => sole.Entries) is > 0 and var entries)
        {
            _isAnnounced = true;
            node.Logger.HandingOver(entries);
        }
    }

    /// <summary>
    /// Asks the members whether they still run, and returns true if one does not. A node refuses
    /// queries before it asks, so of two nodes that stop together at least one finds out.
    /// </summary>
    private async Task<bool> ExcludeStoppingAsync(CancellationToken deadline)
    {
        var questions = _members.Where(member => !_stopping.Contains(member.Key)).ToDictionary(
            member => member.Key,
            member => tracer.AskAsync(
                member.Key, member.Value.Topic, null, member.Value.Dot, null, deadline));
        var known = _stopping.Count;
        foreach (var (member, question) in questions)
        {
            var answer = await question.ConfigureAwait(false);
            if (answer.State is EntryState.Failed or EntryState.NotConnected
                || !tracer.Peers.Contains(member))
            {
                _stopping.Add(member);
            }
        }

        if (_stopping.Count == known)
        {
            return false;
        }

        await CountAsync().ConfigureAwait(false);
        return true;
    }

    private async Task CountAsync()
    {
        foreach (var (topic, held) in _heldAtStart.Where(topic => !topic.Value.Slots.IsEmpty))
        {
            var keepers = copies.KeepersOf(topic);
            var sole = await FindAsync(topic, keepers).ConfigureAwait(false);

            // A member without a disk is no copy, but its readers have nobody else to fetch from.
            _awaited[topic] = sole is { Peers.IsEmpty: true, Uncounted.WithoutDisk.IsEmpty: false }
                ? await FindAsync(topic, keepers, countsPeersWithoutDisk: true)
                    .ConfigureAwait(false)
                : sole;
            var (log, slots) = held.Slots.First();
            foreach (var member in sole.Peers)
            {
                _members[member] = (topic, new(log, slots.Last));
            }

            if (sole.Slots.IsEmpty)
            {
                _remaining.Remove(topic);
            }
            else
            {
                _remaining[topic] = sole;
            }
        }
    }

    /// <summary>Nobody waits for a stranger, but what it holds is not reported as lost.</summary>
    private async Task ReportAsync(StoreLifetime store)
    {
        var unconfirmed = new Dictionary<TopicId, SoleCopies>();
        foreach (var topic in _remaining.Keys)
        {
            var sole = await FindAsync(topic, tracer.Peers).ConfigureAwait(false);
            if (!sole.Slots.IsEmpty)
            {
                unconfirmed[topic] = sole;
            }
        }

        Report(store, unconfirmed);
    }

    /// <summary>Leaves out memory topics, whose entries are expected to end with their nodes.
    /// </summary>
    private void Report(StoreLifetime store, Dictionary<TopicId, SoleCopies> all)
    {
        var unconfirmed = all.Where(topic => !topics.NameOf(topic.Key).IsInMemory).ToDictionary();
        if (unconfirmed.Count == 0 || store == StoreLifetime.Shared)
        {
            return;
        }

        var text = Join(
            [
                .. unconfirmed.Select(sole =>
                    topics.MakeReadable($"{sole.Value.Entries} in '{topics.NameOf(sole.Key)}'")),
            ],
            "topics");
        if (store == StoreLifetime.Process)
        {
            node.Logger.SoleCopiesLost(text);
        }
        else if (store == StoreLifetime.Deployment)
        {
            node.Logger.SoleCopiesOnEphemeralDisk(text);
        }
        else if (unconfirmed.Keys.Any(topic => IsFetchable(_awaited[topic])))
        {
            node.Logger.HandoverUnfinished(text);
        }
        else
        {
            var level = HasOrExpectsMembers ? LogLevel.Warning : LogLevel.Information;
            node.Logger.SoleCopiesKept(level, text);
        }
    }

    private bool HasStayingMember(TopicId topic) =>
        _awaited.GetValueOrDefault(topic) is { Peers.IsEmpty: false };

    private Task<SoleCopies> FindAsync(
        TopicId topic, IEnumerable<Did> peers, bool countsPeersWithoutDisk = false) =>
        calls.CallAsync<SoleCopies>(
            new MachineId.VersionVectors(),
            call => new Signal.FindSoleCopies(
                topic, call, [.. peers.Except(_stopping)],
                _heldAtStart.GetValueOrDefault(topic)?.Slots, countsPeersWithoutDisk));
}
