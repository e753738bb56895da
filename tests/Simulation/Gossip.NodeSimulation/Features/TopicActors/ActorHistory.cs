using Gossip.Actors;
using Change = Gossip.NodeSimulation.ListActor.Change;

namespace Gossip.NodeSimulation;

/// <summary>What the actor on one disk has done across restarts, and the checks of that.</summary>
internal sealed class ActorHistory(ActorsFeature feature, StoreId store)
{
    private const int EntryIdLength = 64;

    private static readonly Situation Replayed = new("actors: a message was replayed");
    private static readonly Situation Retrying = new("actors: a failing actor was parked");

    private readonly HashSet<Change> _handled = [];

    /// <summary>When the actor had finished the entry of each message.</summary>
    private readonly Dictionary<Change, TimeSpan> _finished = [];

    private readonly HashSet<Instance> _instances = [];

    /// <summary>The other seats of the one store whose state this one may have copied.</summary>
    private readonly HashSet<ActorHistory> _sources = [];

    /// <summary>Whether the last answer may be older than such a copy.</summary>
    private bool _mayHaveCopied;

    /// <summary>The messages of the longest state that the actor has had.</summary>
    private List<Change> _order = [];

    public ActorFailures Failures { get; } = new(feature, store);

    /// <summary>The state with which the actor has last answered.</summary>
    public IReadOnlyList<Change> Answer { get; private set; } = [];

    /// <summary>Whether an operator has given up the state, as the manual says.</summary>
    public bool WasDiscarded { get; private set; }

    /// <summary>Whether another seat may have published the output for some of its messages.
    /// </summary>
    public bool ContinuesOthers => _sources.Any(other => other._handled.Count > 0);

    private StoreId Store => store;

    private World World => feature.World;

    /// <summary>The output has no marker, because it is not a copy of the message.</summary>
    public string OutputFor(Change change) => $"{store} {change.Id}";

    public string SharedOutputFor(string marker) => feature.Inputs[marker].SharedOutput;

    public bool IsOwnOutput(string text) => text.StartsWith($"{store} ", StringComparison.Ordinal);

    public bool HasHandled(string marker) => _handled.Any(change => change.Marker == marker);

    public bool HasSourceHandled(string marker) => _sources.Any(other => other.HasHandled(marker));

    /// <summary>Records the instance in which the actor runs.</summary>
    public void Enter(Instance instance, IEnumerable<ActorHistory> all)
    {
        if (_instances.Add(instance) && instance.CreatedAt > TimeSpan.Zero
            && all.Where(other => instance.SharesTablesWith(other.Store.Disk)).ToList()
                is [_, ..] others)
        {
            _sources.UnionWith(others);
            others.ForEach(other => Failures.Inherit(other.Failures));
            WasDiscarded |= others.Exists(other => other.WasDiscarded);
            (_mayHaveCopied, _order) = (true, []);
        }
    }

    /// <summary>A wait may end only when the actor has handled or skipped its message.</summary>
    public void CheckWait(string marker)
    {
        if (!HasHandled(marker) && !HasSourceHandled(marker)
            && !Failures.MayHaveSkipped(marker) && store.Generation == 0
            && feature.Keep is null && !World.Accidents.Include(FaultKinds.Fork))
        {
            feature.Fail("wait-ended-early", $"The actor at {store} has not handled {marker}.");
        }
    }

    public void RecordHandled(IReadOnlyList<Change> state, bool isReplaying)
    {
        World.Ledger.Count(Replayed, isReplaying);
        CheckReplayFlag(state[^1], isReplaying);
        CheckRepeats(state);
        _handled.UnionWith(state);
        var current = EntryOf(state[^1]);
        foreach (var change in state.Where(one => one.Id is not null && EntryOf(one) != current))
        {
            _finished.TryAdd(change, World.Now);
        }

        CheckOrder([.. state.Where(change => change.Id is not null)]);
    }

    /// <summary>Queries wait for a replay, so each answer continues the previous one.</summary>
    public void RecordAnswer(IReadOnlyList<Change> state)
    {
        if (!state.Take(Answer.Count).SequenceEqual(Answer) && !_mayHaveCopied
            && !World.Accidents.Include(FaultKinds.Fork))
        {
            feature.Fail("state-regressed", $"{store} had {List(Answer)}, then {List(state)}.");
        }

        // A withdrawal takes only messages from the state.
        if (Answer.Where(change => change.Id is null).Except(state).FirstOrDefault() is { } lost
            && !World.Accidents.Include(FaultKinds.DatabaseRestore))
        {
            feature.Fail("event-forgotten", $"{store} has lost its event {lost.Marker}.");
        }

        CheckRepeats(state);
        (Answer, _mayHaveCopied) = (state, false);
    }

    public void RecordDiscard() => (WasDiscarded, Answer, _order) = (true, [], []);

    /// <summary>An actor needs an operator only if retention has deleted what it needs.</summary>
    public void CheckParked(TopicActorStatus status)
    {
        World.Ledger.Count(Retrying, status.NextRetry is not null);
        if (status.NextRetry is null && !feature.StaysParked && !MayNeedDeletedMessages())
        {
            feature.Fail("parked", $"The actor at {store} is parked: {status.LastError}");
        }
    }

    private static string EntryOf(Change message) => message.Id![..EntryIdLength];

    private static string List(IEnumerable<Change> state) =>
        $"[{string.Join(' ', state.Select(change => change.Marker))}]";

    /// <summary>After a withdrawal, the actor needs even the messages that it has handled.
    /// </summary>
    private bool MayNeedDeletedMessages()
    {
        var unhandled = feature.Inputs.Values.ExceptBy(
            _handled.Select(change => change.Marker), input => input.Marker);
        return feature.Keep is { } keep && (World.Accidents.Include(FaultKinds.Fork)
            || unhandled.Any(input => World.Now - input.At >= keep));
    }

    /// <summary>A replay has the same messages in their original order.</summary>
    private void CheckOrder(List<Change> messages)
    {
        if (messages.Zip(_order).Any(pair => pair.First != pair.Second)
            && !World.Accidents.Include(FaultKinds.Fork | FaultKinds.DatabaseRestore))
        {
            feature.Fail("replay-differs", $"{store} had {List(_order)}, then {List(messages)}.");
        }

        _order = messages.Count > _order.Count ? messages : _order;
    }

    private void CheckReplayFlag(Change change, bool isReplaying)
    {
        // A restored disk remembers what an earlier history has handled.
        if (isReplaying && store.Generation == 0 && !Failures.MayHaveInheritedSkip(change.Marker)
            && !_sources.Append(this).Any(history => history._handled.Contains(change)))
        {
            feature.Fail("false-replay", $"{store} replays the new {change.Marker}.");
        }

        // An entry counts as handled only once its output is stored.
        if (!isReplaying && _handled.Contains(change) && !MayHaveLostOutput(change)
            && !HasSuffered(FaultKinds.Kill | FaultKinds.Hindrance)
            && !World.Accidents.Include(FaultKinds.Fork) && store.IsCurrent)
        {
            feature.Fail("replay-not-marked", $"{store} handles {change.Marker} as new again.");
        }

        // An actor stores its progress every second.
        var known = _instances.Max(instance => instance.CreatedAt) - 3.Seconds();
        if (!isReplaying && !WasDiscarded
            && _sources.Any(other => other._finished.TryGetValue(change, out var at) && at < known)
            && !World.Accidents.Include(
                FaultKinds.Kill | FaultKinds.Hindrance | FaultKinds.DiskLoss))
        {
            feature.Fail("old-message-repeated", $"{store} handles {change.Marker} as new.");
        }
    }

    /// <summary>
    /// A node whose key is older than its store holds output back until it has recovered its
    /// publish keys from its peers. A shutdown cannot wait for a peer that does not answer.
    /// It can also interrupt a batch, whose output is stored only after its last message.
    /// </summary>
    private bool MayHaveLostOutput(Change change) =>
        EntryOf(change) == EntryOf(_handled.Last(last => last.Id is not null))
        && (store.Generation > 0 || World.Story.Sites.Count > 0
            || feature.Inputs[change.Marker].Step.Has("batch"))
        && HasSuffered(FaultKinds.Stop);

    private bool HasSuffered(FaultKinds kinds) =>
        _instances.Any(instance => World.Accidents.Include(kinds, instance.Machine));

    /// <summary>A republished message can arrive before its original is withdrawn.</summary>
    private void CheckRepeats(IReadOnlyList<Change> state)
    {
        var distinct = state.DistinctBy(change => (
            change.Marker, change.IsRepublished,
            feature.MayMissCopies && change.Id is not null
            && (change.IsRepublished || feature.Inputs[change.Marker].IsRetried)
                ? change.Id
                : null));
        if (distinct.Count() < state.Count)
        {
            feature.Fail("counted-twice", $"The state at {store} is {List(state)}.");
        }
    }
}
