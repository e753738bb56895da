using System.Collections.Concurrent;

namespace Gossip.Actors.Features.TopicActors.Replay;

/// <summary>Stores the <see cref="ApplicationProgress"/> of a seat's topic actors. Thread-safe.
/// </summary>
internal sealed class ProgressRecords(SharedStore store)
{
    /// <summary>After a crash, the next instance handles the messages of this time again.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<string, ApplicationProgress> _open =
        new(StringComparer.Ordinal);

    /// <summary>Returns null without a shared database.</summary>
    public static ProgressRecords? Build(NodeFrame frame)
    {
        if (frame.Storage.Features.Database is not SharedStore shared)
        {
            return null;
        }

        var records = new ProgressRecords(shared);
        frame.Lifecycle.OnStart(StartStage.Services, () => frame.Jobs.Start(new(
            "actor-progress", "The node cannot store how far its topic actors are",
            records.SaveAsync)
        {
            Interval = Interval,
            RetryDelay = Interval,
        }));

        // The actors have stopped by then. A failure has the effect of a crash.
        frame.Lifecycle.OnStop(StopStage.Save, stop => stop.WaitAsync(
            records.SaveAsync(CancellationToken.None).IgnoreFailureAsync()));
        return records;
    }

    /// <exception cref="StoreException">The store cannot be read.</exception>
    public async Task<ApplicationProgress> OpenAsync(string actor, CancellationToken stop)
    {
        var stored = await store.Writer
            .WithAsync((session, _) => SeatActors.ReadProgress(session, actor), stop)
            .ObserveFailure().WaitAsync(stop).ConfigureAwait(false);
        return _open.GetOrAdd(actor, new ApplicationProgress(actor, stored));
    }

    private Task SaveAsync(CancellationToken stop) =>
        _open.Values.Any(actor => actor.FindUnsaved().Count > 0)
            ? store.Writer.WriteAsync((session, _) => Save(session), stop)
            : Task.CompletedTask;

    /// <summary>It runs on the writer's thread, so an older position cannot replace a newer one.
    /// </summary>
    private void Save(SqlSession session)
    {
        var unsaved = _open.Values.SelectMany(actor => actor.FindUnsaved()).ToList();
        session.Transact(() => unsaved.ForEach(row => SeatActors.WriteProgress(session, row)));
        unsaved.ForEach(row => _open[row.Actor].NoteSaved(row));
    }
}
