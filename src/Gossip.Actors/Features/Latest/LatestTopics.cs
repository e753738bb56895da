using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Features.Latest;

/// <summary>The latest-value topics to which this node has opted in. Thread-safe.</summary>
internal sealed class LatestTopics(LatestParts parts, Func<TopicName, bool> hasActors)
{
    /// <summary>Watchers learn of an expiry within this time. Reads check it themselves.</summary>
    private static readonly TimeSpan ExpiryInterval = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<TopicId, LatestTopic> _open = new();

    public IReadOnlyList<LatestStatus> Statuses =>
    [
        .. _open.Values.Select(topic => topic.ReadStatus())
            .OrderBy(status => status.Topic, StringComparer.Ordinal),
    ];

    public long MemoryLimit => parts.Memory.Limit;

    public long MemoryUsed => parts.Memory.Used;

    public static LatestTopics Add(
        NodeFrame frame, TopicConditions conditions, ActionGates gates, Publisher publisher,
        Func<TopicName, bool> hasActors)
    {
        var parts = new LatestParts(
            frame.Node, frame.Jobs, frame.Storage, frame.Topics, frame.Facts, frame.Watermarks,
            frame.Outputs.Holds.Latest, conditions, gates, publisher, frame.Router);
        var latest = new LatestTopics(parts, hasActors);
        frame.Problems.AddSource(latest.FindProblems);
        frame.Lifecycle.OnStart(StartStage.Services, latest.BeginAsync);
        return latest;
    }

    public LatestTopic? Find(TopicId topic) => _open.GetValueOrDefault(topic);

    public IEnumerable<NodeProblem> FindProblems() =>
        _open.SelectMany(topic => topic.Value.FindProblems());

    /// <summary>Starts the joined topics that have a hold, or that the settings name.</summary>
    /// <exception cref="GossipException">latest-topic-conflict, store-….</exception>
    private async Task BeginAsync(CancellationToken stop)
    {
        foreach (var topic in parts.Topics.All.ToArray())
        {
            if (parts.Node.Options.LatestTopics.Contains(topic)
                || await HasHoldAsync(topic.Id, stop).ConfigureAwait(false))
            {
                await OpenAsync(topic, new(), stop).ConfigureAwait(false);
            }
        }

        var expiry = Job.Every(
            ExpiryInterval, "latest-expiry", "The node cannot expire latest values", ExpireAll);
        parts.Jobs.Start(expiry with { Area = ProblemArea.Topic });
    }

    /// <summary>Opts in to a joined topic, or changes its options.</summary>
    /// <exception cref="GossipException">latest-topic-conflict, store-…, stopped.</exception>
    public async ValueTask<LatestTopic> OpenAsync(
        TopicRef topic, LatestOptions options, CancellationToken stop) =>
        Find(topic.Id) is { Compactor.Options: var current } open
        && Merge(current, options) == current
        && !(options.AllowMessagesWithoutKey && open.Check.IsPending)
            ? open
            : await parts.Topics
                .ChangeAsync(topic.Id, () => OpenInTurnAsync(topic, options, stop), stop)
                .ConfigureAwait(false);

    /// <summary>Opts in for a caller, and takes that back if the topic has ordinary messages.
    /// </summary>
    /// <param name="topic">A joined topic.</param>
    /// <param name="options">The caller's options.</param>
    /// <param name="waits">Whether to wait until the node has enough of the topic to tell.</param>
    /// <param name="stop">Cancels the wait.</param>
    /// <exception cref="GossipException">force-required, latest-topic-conflict, store-…, stopped.
    /// </exception>
    public async Task<LatestTopic> EnableAsync(
        TopicRef topic, LatestOptions options, bool waits, CancellationToken stop)
    {
        var isNew = Find(topic.Id) is null;
        var open = await OpenAsync(topic, options, stop).ConfigureAwait(false);
        try
        {
            await open.Follower.CatchUpAsync(stop).ConfigureAwait(false);
            await open.Check.ThrowIfRefusedAsync(waits, stop).ConfigureAwait(false);
            return open;
        }
        catch (GossipException e) when (isNew && e.Code == GossipErrorCodes.ForceRequired)
        {
            await OptOutAsync(topic.Id, CancellationToken.None).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Makes a topic an ordinary one again.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public Task OptOutAsync(TopicId topic, CancellationToken stop) => parts.Topics.ChangeAsync(
        topic,
        () => parts.Storage.AskAsync(async store =>
        {
            await store.RemoveReaderAsync(topic, LatestHolds.Name, stop).ConfigureAwait(false);
            await CloseAsync(topic).ConfigureAwait(false);
            await new LatestMarks(store, topic).RemoveAllAsync().ConfigureAwait(false);
            return true;
        }),
        stop);

    /// <summary>Frees the values of a topic, and ends its watchers.</summary>
    public ValueTask CloseAsync(TopicId topic)
    {
        var wasOpen = _open.TryRemove(topic, out var open);
        WithdrawTerms(topic);
        return wasOpen ? open!.DisposeAsync() : default;
    }

    private static LatestOptions Merge(LatestOptions current, LatestOptions given) => new()
    {
        Keep = given.Keep ?? current.Keep,
        KeepBytes = given.KeepBytes ?? current.KeepBytes,
        KeepDeletions = given.KeepDeletions ?? current.KeepDeletions,
    };

    private void ExpireAll()
    {
        foreach (var (id, topic) in _open)
        {
            topic.View.Expire();
            topic.LogMalformed();
            TellInstances(id, topic);
        }
    }

    /// <summary>Waits for the end of the check, which can take the choice back.</summary>
    private void TellInstances(TopicId id, LatestTopic topic)
    {
        if (parts.Node.Self.Application == 0 || topic.Check.IsPending
            || parts.Topics.FindJoined(id) is not { } joined || !TopicOffer.IsOffered(joined.Name))
        {
            return;
        }

        var (options, told) = (topic.Compactor.Options, parts.Facts.LatestTerms);
        var terms = new LatestTerms(options.Keep, options.KeepBytes, options.KeepDeletions);
        if (told.GetValueOrDefault(id) != terms)
        {
            told[id] = terms;
            parts.Router.Tell(new Signal.LatestChanged(id));
        }

        // The topic can have been closed since the check above.
        if (Find(id) is null)
        {
            WithdrawTerms(id);
        }
    }

    private void WithdrawTerms(TopicId topic)
    {
        if (parts.Facts.LatestTerms.TryRemove(topic, out _))
        {
            parts.Router.Tell(new Signal.LatestChanged(topic));
        }
    }

    private Task<bool> HasHoldAsync(TopicId topic, CancellationToken stop) =>
        parts.Storage.AskAsync(store => LatestHolds.ExistsAsync(topic, store, stop));

    private Task<LatestTopic> OpenInTurnAsync(
        TopicRef topic, LatestOptions given, CancellationToken stop) =>
        parts.Storage.AskAsync(async store =>
        {
            var isNew = !await HasHoldAsync(topic.Id, stop).ConfigureAwait(false);
            if (isNew)
            {
                await ThrowIfUnsuitableAsync(topic, stop).ConfigureAwait(false);
            }

            // The options come first. With the hold alone, a restart would delete what they keep.
            var marks = new LatestMarks(store, topic.Id);
            var options = Merge(await marks.ReadOptionsAsync().ConfigureAwait(false), given);
            await marks.WriteOptionsAsync(options).ConfigureAwait(false);
            var isUnchecked = !given.AllowMessagesWithoutKey
                && (isNew ? NeedsCheck(topic) : await marks.ReadCheckAsync().ConfigureAwait(false));
            await marks.WriteCheckAsync(isUnchecked).ConfigureAwait(false);
            if (isNew)
            {
                await store.WriteReaderAsync(topic.Id, new(LatestHolds.Name, 0), default)
                    .ConfigureAwait(false);
                LogEnabled(topic);
            }

            var reliedOn = await marks.ReadSnapshotsAsync().ConfigureAwait(false);
            var open =
                _open.GetOrAdd(topic.Id, _ => new(parts, topic, options, reliedOn, isUnchecked));
            open.Compactor.Options = options;
            if (!isUnchecked)
            {
                open.Check.Pass();
            }

            return open;
        });

    /// <summary>A hub creates thousands of empty topics, which are spared the mark.</summary>
    private bool NeedsCheck(TopicRef topic) => LatestCheck.AppliesTo(topic.Name)
        && !(parts.Conditions.CheckOnceStarted(topic.Id).HasCaughtUp
            && parts.Watermarks.Of(topic.Id) == 0);

    /// <summary>It is news only if it puts messages at risk that the user has published.</summary>
    private void LogEnabled(TopicRef topic)
    {
        var hasUserMessages = parts.Watermarks.Of(topic.Id) > 0 && !topic.Name.IsInternal
            && !(topic.Name.Owner is { } owner && parts.Node.Options.IsHubOfSite(owner));
        var level = hasUserMessages ? LogLevel.Information : LogLevel.Debug;
        parts.Node.Logger.LatestEnabled(level, topic.Name);
    }

    private async Task ThrowIfUnsuitableAsync(TopicRef topic, CancellationToken stop)
    {
        PublishValidator.Check(topic.Name, writesSchedules: true);
        if (!parts.Topics.Has(topic.Id))
        {
            throw CallErrors.TopicLeft;
        }

        var readers = await parts.Storage.Store.ReadersAsync(topic.Id, stop).ConfigureAwait(false);
        if (hasActors(topic.Name) || readers.Any(reader => RetentionHolds.IsHold(reader.Name))
            || GroupId.SourceOf(topic.Name) is not null
            || EntityIndexFiles.Of(parts.Node.Options.DataDirectory, topic.Id).Length > 0
            || await EntityClasses.AreInAsync(parts.Storage, parts.Watermarks, topic.Id, stop)
                .ConfigureAwait(false))
        {
            throw new GossipException(
                "latest-topic-conflict",
                $"Topic '{topic.Name}' cannot keep only its latest values, because it has "
                + "entities, kv keys, topic actors or dead letters. Use another topic.");
        }
    }
}
