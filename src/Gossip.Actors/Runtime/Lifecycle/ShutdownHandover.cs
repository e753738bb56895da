using System.Collections.Immutable;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Keeps a stopping node connected while members fetch the entries that only it holds, and logs
/// what remains. It uses what peers have claimed anyway, so it sends nothing for each log.
/// </summary>
internal sealed class ShutdownHandover(
    NodeContext node, CarriedTopics topics, MachineCalls calls, EntryTracer tracer,
    PeerCopies copies)
{
    /// <summary>After so many rounds without progress, members do not want the rest.</summary>
    private const int IdleRoundsMax = 3;

    /// <summary>More topics would make a log line unreadable, so the others are counted.</summary>
    private const int TopicsNamedMax = 10;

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

    /// <summary>
    /// The time for which running writes delay the handover. A commit takes milliseconds, and one
    /// that hangs must not use up the time of all other entries. A late entry is still pushed.
    /// </summary>
    public static TimeSpan WaitForWrites(TimeSpan stopTimeout) =>
        TimeSpan.FromSeconds(Math.Min(1, stopTimeout.TotalSeconds / 10));

    /// <param name="isInMemory">Whether the entries end with this node.</param>
    /// <param name="deadline">Ends the wait for members.</param>
    public async Task RunAsync(bool isInMemory, CancellationToken deadline)
    {
        try
        {
            foreach (var topic in topics.All.Where(topic => !topics.IsStopped(topic.Id)))
            {
                _heldAtStart[topic.Id] = await FindAsync(topic.Id, []).ConfigureAwait(false);
            }

            await CountAsync().ConfigureAwait(false);
            await ServeAsync(isInMemory, deadline).ConfigureAwait(false);
            await ReportAsync(isInMemory).ConfigureAwait(false);
        }
        catch (GossipException)
        {
            // The state machine has failed, which is logged. The node must stop nevertheless.
            Report(isInMemory, _remaining);
        }
    }

    private static bool IsFetchable(SoleCopies sole) => !sole.Peers.IsEmpty && !sole.Slots.IsEmpty;

    private async Task ServeAsync(bool isInMemory, CancellationToken deadline)
    {
        try
        {
            do
            {
                await WaitForMembersAsync(deadline).ConfigureAwait(false);
            }
            while (isInMemory && await ExcludeStoppingAsync(deadline).ConfigureAwait(false));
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
    private async Task ReportAsync(bool isInMemory)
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

        Report(isInMemory, unconfirmed);
    }

    /// <summary>Leaves out memory topics, whose entries are expected to end with their nodes.
    /// </summary>
    private void Report(bool isInMemory, Dictionary<TopicId, SoleCopies> all)
    {
        var unconfirmed = all.Where(topic => !topics.NameOf(topic.Key).IsInMemory).ToDictionary();
        if (unconfirmed.Count == 0)
        {
            return;
        }

        var text = string.Join(", ", unconfirmed.Take(TopicsNamedMax)
            .Select(topic => $"{topic.Value.Entries} in '{topics.NameOf(topic.Key)}'"));
        if (unconfirmed.Count > TopicsNamedMax)
        {
            text += $", and those in {unconfirmed.Count - TopicsNamedMax} more topics";
        }

        if (isInMemory)
        {
            node.Logger.SoleCopiesLost(text);
        }
        else if (unconfirmed.Keys.Any(topic => IsFetchable(_awaited[topic])))
        {
            node.Logger.HandoverUnfinished(text);
        }
        else
        {
            node.Logger.SoleCopiesKept(text);
        }
    }

    private Task<SoleCopies> FindAsync(
        TopicId topic, IEnumerable<Did> peers, bool countsPeersWithoutDisk = false) =>
        calls.CallAsync<SoleCopies>(
            new MachineId.VersionVectors(),
            call => new Signal.FindSoleCopies(
                topic, call, [.. peers.Except(_stopping)],
                _heldAtStart.GetValueOrDefault(topic)?.Slots, countsPeersWithoutDisk));
}
