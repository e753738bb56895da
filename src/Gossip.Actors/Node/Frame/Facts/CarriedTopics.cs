using System.Collections.Concurrent;

namespace Gossip.Actors.Node.Frame.Facts;

/// <summary>The topics that this node carries, and the latest report of each.</summary>
internal sealed class CarriedTopics
{
    private readonly ConcurrentDictionary<TopicId, Signal.TopicCarried> _topics = new();
    private readonly ConcurrentDictionary<TopicName, TopicId> _ids = new();
    private readonly ConcurrentDictionary<TopicId, Lazy<Task>> _carried = new();

    /// <summary>The last reports of topics that are being left, or were left.</summary>
    private readonly ConcurrentDictionary<TopicId, Signal.TopicCarried> _stopped = new();

    private readonly ConcurrentDictionary<TopicId, SemaphoreSlim> _turns = new();
    private readonly ConcurrentDictionary<TopicId, JoinedTopic> _joined = new();
    private readonly TopicIndex<TopicId> _companions = new(CompanionTopics.SourceOf);
    private readonly TopicIndex<SpecialTopic> _special = new(KindOf);
    private readonly Pulse _joins = new();

    public TopicLabels Labels { get; } = new();

    public IEnumerable<TopicRef> All => _topics.Values
        .Select(t => new TopicRef(t.Topic, t.Name))
        .OrderBy(t => t.Name.Value, StringComparer.Ordinal);

    /// <summary>The topics that can be read, because their actors have started.</summary>
    public IEnumerable<JoinedTopic> Joined => _joined.Select(topic => topic.Value);

    /// <summary>Completes when a topic has been joined. Take it before you look.</summary>
    public Task NextJoin => _joins.Next;

    /// <summary>The latest report of each topic's state machine.</summary>
    public IEnumerable<Signal.TopicCarried> Carried => _topics.Values;

    /// <summary>
    /// Carries a topic once; concurrent calls wait until it is carried. True when it is new here.
    /// </summary>
    public async Task<bool> AddAsync(TopicRef topic, Func<Task> carry)
    {
        var (id, name) = topic;
        Labels.Add(name);
        _ids[name] = id;

        // Shared with nobody until it runs: a session that starts meanwhile would be too early.
        var isNew = _topics.TryAdd(id, new(id, name) { Readers = ReadAccess.Nobody });
        _companions.Add(topic);
        _special.Add(topic);
        await _carried.GetOrAdd(id, _ => new(carry)).Value.ConfigureAwait(false);
        _stopped.TryRemove(id, out _);
        if (_joined.TryAdd(id, new(topic)))
        {
            _joins.Beat();
        }

        return isNew;
    }

    /// <summary>Waits until a topic can be read, without joining it.</summary>
    public async Task WaitUntilJoinedAsync(TopicName name, CancellationToken stop)
    {
        for (var joined = NextJoin; !IsReady(name); joined = NextJoin)
        {
            await joined.WaitAsync(stop).ConfigureAwait(false);
        }
    }

    /// <summary>Joins or leaves a topic, after every earlier join or leave of it.</summary>
    public async Task<T> ChangeAsync<T>(TopicId id, Func<Task<T>> change, CancellationToken stop)
    {
        var turn = _turns.GetOrAdd(id, _ => new(1, 1));
        await turn.WaitAsync(stop).ConfigureAwait(false);
        try
        {
            return await change().ConfigureAwait(false);
        }
        finally
        {
            turn.Release();
        }
    }

    /// <summary>Notes that a topic's actor stops. <see cref="AddAsync"/> starts it again.</summary>
    public void Stop(TopicId id)
    {
        _stopped[id] = _topics[id];
        _carried.TryRemove(id, out _);
    }

    /// <summary>Removes a topic whose actor has stopped.</summary>
    public void Remove(TopicRef topic)
    {
        _joined.TryRemove(topic.Id, out var joined);
        joined?.MarkLeft();
        _companions.Remove(topic);
        _special.Remove(topic);
        _ids.TryRemove(topic.Name, out _);
        _topics.TryRemove(topic.Id, out _);
        Labels.Remove(topic.Name);
    }

    /// <summary>Whether a topic is being left, or was left since the node started.</summary>
    public bool IsStopped(TopicId id) => _stopped.ContainsKey(id);

    /// <summary>Stores a topic's latest report, for state machines that start later.</summary>
    public void Note(Signal.TopicCarried carried) => _topics[carried.Topic] = carried;

    /// <summary>The topics with the dead letters, schedules and requests of a topic.</summary>
    public IEnumerable<TopicRef> CompanionsOf(TopicId source) => _companions[source];

    /// <summary>Stored groups are loaded before their topics, and none of them is in memory.
    /// </summary>
    public TopicRef DeadLetterTopicOf(GroupId group) => group.DeadLetterTopic(
        (_topics.GetValueOrDefault(group.Topic) ?? _stopped.GetValueOrDefault(group.Topic))
            is { Name.IsInMemory: true });

    public IEnumerable<TopicRef> OfKind(SpecialTopic kind) => _special[kind];

    public TopicName NameOf(TopicId id) => ReportOf(id).Name;

    /// <summary>Replaces the quoted names of companions, whose ids tell people nothing.</summary>
    public string MakeReadable(string text) => string.Join('\'', text.Split('\'').Select(part =>
        TopicName.Refusal(part) is null && CompanionTopics.SourceOf(new(part)) is { } id
        && FindReport(id) is { } source
            ? CompanionTopics.Describe(new(part), source.Name.Value)
            : part));

    public TopicScope ScopeOf(TopicId id) => ReportOf(id).Scope;

    /// <summary>Returns null if the topic is unknown.</summary>
    public AppliedLimits? LimitsOf(TopicId id) => _topics.GetValueOrDefault(id)?.Limits;

    /// <summary>The writers that the owner has admitted; for a companion, to its source.
    /// </summary>
    public ReadAccess WritersOf(TopicId id) =>
        _topics.GetValueOrDefault(CompanionTopics.SourceOf(NameOf(id)) ?? id)?.Writers
        ?? ReadAccess.Nobody;

    /// <summary>Whether the policy of any topic names this key.</summary>
    public bool Invites(Did peer) => _topics.Any(topic => topic.Value.Invited?.Allow(peer) == true);

    public int Count => _topics.Count;

    public bool Has(TopicId id) => _topics.ContainsKey(id);

    /// <summary>Whether a topic is joined and its actor has started.</summary>
    public bool IsReady(TopicName name) => _ids.TryGetValue(name, out var id)
        && _carried.TryGetValue(id, out var start)
        && start is { IsValueCreated: true, Value.IsCompletedSuccessfully: true };

    public TopicRef? Find(TopicName name) =>
        _ids.TryGetValue(name, out var id) ? new(id, name) : null;

    /// <summary>Returns null unless the topic can be read.</summary>
    public JoinedTopic? FindJoined(TopicId id) => _joined.GetValueOrDefault(id);

    /// <summary>Returns null unless the topic is carried.</summary>
    public Signal.TopicCarried? FindReport(TopicId id) => _topics.GetValueOrDefault(id);

    /// <summary>Looks the id up, which is cheaper than hashing: every publish asks.</summary>
    /// <exception cref="GossipException">topic-unknown.</exception>
    public TopicId IdOf(TopicName name) => _ids.TryGetValue(name, out var known)
        ? known
        : throw new GossipException(
            "topic-unknown",
            name == default ? "The topic name has no value."
                : IsOnlyLabel(name) ? Labels.Advice(name)
                : $"This node has not joined topic '{name}'. Join it first (JoinAsync, --topic, or "
                    + $"POST /topics/{Uri.EscapeDataString(name.Value)}/join): "
                    + ShellCommand.Format(
                        "gossip topics join", [name.IsPublic ? name.Value : $"{name}/ID"]));

    /// <summary>Whether a name is or was an owned topic's label, and names no public one here.
    /// </summary>
    public bool IsOnlyLabel(TopicName name) =>
        (Labels.IsLabel(name) || Labels.WasLabel(name)) && !_ids.ContainsKey(name);

    /// <summary>The warning for a name of both a public topic and a label here, or null.</summary>
    public string? WarningFor(TopicName name) =>
        Labels.IsLabel(name) && _ids.ContainsKey(name) ? Labels.Warning(name) : null;

    /// <summary>Work that began before a topic was left may still ask about it.</summary>
    public Signal.TopicCarried ReportOf(TopicId id) =>
        _topics.TryGetValue(id, out var report) || _stopped.TryGetValue(id, out report)
            ? report
            : _topics[id];

    private static SpecialTopic? KindOf(TopicName name) =>
        FleetTopics.IsCommon(name.Label) ? SpecialTopic.Common
        : ValuesLabel.Of(name) is not null ? SpecialTopic.SiteValues
        : TopicAliases.IsReturned(name) ? SpecialTopic.Returned
        : null;
}
