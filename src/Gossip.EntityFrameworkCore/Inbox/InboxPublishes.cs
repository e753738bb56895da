using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore;

/// <summary>
/// Turns what a handler publishes through <see cref="IGossipPublisher"/> into rows of its inbox's
/// transaction. They stay outside the context until it saves, because a handler may publish from
/// several threads, and does not expect to lose messages when it clears the context.
/// </summary>
internal sealed class InboxPublishes : AttemptOutbox, IDisposable
{
    private readonly Lock _gate = new();
    private readonly List<Published> _all = [];
    private readonly DbContext _db;
    private readonly DbOutbox _outbox;
    private readonly ContextState _state;
    private int _checked;
    private bool _joinsEverySave;
    private bool _hasEnded;

    private InboxPublishes(DbContext db, DbOutbox outbox) =>
        (_db, _outbox, _state) = (db, outbox, ContextState.Of(db));

    public bool IsEmpty => List().Length == 0;

    /// <summary>Applies to the calling asynchronous method, and to all that it calls.</summary>
    /// <param name="db">The context of the inbox.</param>
    /// <param name="outbox">Its outbox.</param>
    /// <param name="hasTransaction">False if each save commits by itself.</param>
    public static InboxPublishes Begin(DbContext db, DbOutbox outbox, bool hasTransaction)
    {
        var publishes = new InboxPublishes(db, outbox) { _joinsEverySave = !hasTransaction };
        if (!outbox.IsNodeless)
        {
            publishes.TakePublishesOf(outbox.Node);
        }

        return publishes._state.Publishes = publishes;
    }

    public override PublishReceipt[]? TryAdd(
        string topic, IEnumerable<(OutgoingMessage Message, PublishOptions Options)> messages)
    {
        // A row stays until it is acknowledged, so no time limit applies.
        var added = messages.Select(each => Prepare(
            topic, each.Message, each.Options with { AcksTimeout = null }, RowInstructions.None));
        Published[] rows = [.. added];
        return TryAdd(rows) ? Array.ConvertAll(rows, each => each.Receipt) : null;
    }

    public override bool TryCancel(string topic, string name, out bool? wasWaiting)
    {
        var cancellation = Prepare(
            topic, OutboxWriter.Empty, new() { DelayKey = name }, OutboxWriter.Cancellation);
        wasWaiting = !List().LastOrDefault(each =>
            each.IsTimer && each.Row.Topic == topic && each.Row.MessageId == name)?.Cancels;
        return TryAdd([cancellation]);
    }

    /// <summary>
    /// Adds the unsaved rows to the context. An earlier save than the last needs them only if it
    /// has rows of its own, which must not overtake them.
    /// </summary>
    public void PrepareSave()
    {
        // The keys are checked only now, because a publish must not touch the context.
        var all = List();
        PendingKeys.ThrowIfMissingIn(all.Skip(_checked).Select(each => each.Row), _db);
        _checked = all.Length;
        if (!_joinsEverySave && _state.Topics.Count == 0)
        {
            return;
        }

        foreach (var each in all.Where(each => !each.IsSaved))
        {
            if (each.Tracked is null || _db.Entry(each.Tracked).State == EntityState.Detached)
            {
                OutboxWriter.Track(_db, each.Tracked = each.Row.Copy());
            }
        }
    }

    public void NoteSaved() =>
        Array.ForEach(List(), each => each.IsSaved |= each.Tracked is not null);

    /// <summary>A row that has survived the rollback is then a retry, with the same id.</summary>
    public void NoteRollback()
    {
        foreach (var each in List().Where(each => each.IsSaved))
        {
            (each.IsSaved, each.Tracked) = (false, null);
        }
    }

    /// <summary>Returns an action that takes back the publishes and saves from now on.</summary>
    public Action Capture()
    {
        var before = Array.ConvertAll(List(), each => each with { });
        return () =>
        {
            lock (_gate)
            {
                _all.Clear();
                _all.AddRange(before.Select(each => each with { }));
                _checked = Math.Min(_checked, before.Length);
            }
        };
    }

    /// <summary>Saves the context with all rows, and takes no more.</summary>
    public async Task SaveAllAsync(CancellationToken stop)
    {
        _joinsEverySave = true;
        await _db.SaveChangesAsync(stop).ConfigureAwait(false);
        Dispose();

        // An override of SaveChanges or an interceptor may have published after the save.
        foreach (var late in _all.Where(each => !each.IsSaved))
        {
            _state.Topics.Add(late.Row.Topic);
            await _db.InsertAsync(late.Row, stop).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// After the commit, stops the node's timers that the rows replace. The relay does that too,
    /// but later, and not at all if it runs 0.6.0, whose handlers have set such timers.
    /// </summary>
    public async Task FinishAsync(CancellationToken stop)
    {
        _outbox.Commits.Wake(_state.RemoveTopics());
        foreach (var rows in _all.Where(each => each.IsTimer).GroupBy(e => e.Row.Topic, e => e.Row))
        {
            await RowVersions.SupersedeAsync(_outbox, rows.Key, rows, stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            (_hasEnded, _state.Publishes) = (true, null);
        }
    }

    private Published Prepare(
        string topic, OutgoingMessage message, PublishOptions options, RowInstructions instructions)
    {
        var row = OutboxWriter.Prepare(_outbox, topic, message, options, instructions);
        return new(row, options.Delay > TimeSpan.Zero || options.DelayKey is not null)
        {
            Cancels = instructions.Cancels,
        };
    }

    private bool TryAdd(Published[] rows)
    {
        lock (_gate)
        {
            _all.AddRange(_hasEnded ? [] : rows);
            return !_hasEnded;
        }
    }

    private Published[] List()
    {
        lock (_gate)
        {
            return [.. _all];
        }
    }

    private sealed record Published(OutboxMessage Row, bool IsTimer)
    {
        public bool Cancels { get; init; }

        /// <summary>The copy that the context has, and to which a save gives an id.</summary>
        public OutboxMessage? Tracked { get; set; }

        public bool IsSaved { get; set; }

        public PublishReceipt Receipt => new(Row.Topic, Row.MessageId, default)
        {
            DueAt = IsTimer ? DateTimeOffset.FromUnixTimeMilliseconds(Row.DueAt) : null,
        };
    }
}
