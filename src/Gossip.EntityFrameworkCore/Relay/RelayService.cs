using System.Data.Common;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Hosting;

namespace Gossip.EntityFrameworkCore;

/// <summary>
/// Runs a <see cref="TopicRelay"/> for each topic, and wakes it after a commit or when a poll finds
/// rows for it.
/// </summary>
internal sealed class RelayService(Outbox outbox, HostedGossip hosted, IGossipPublisher publisher)
    : BackgroundService
{
    /// <summary>Stays well below the size of a typical pool of database connections.</summary>
    private const int ConcurrentBatchesMax = 8;

    /// <summary>A check that the database refuses this often has not merely met an outage.
    /// </summary>
    private const int CheckAttemptsMax = 3;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private readonly SemaphoreSlim _batches = new(ConcurrentBatchesMax);
    private readonly SemaphoreSlim _recordings = new(ConcurrentBatchesMax);
    private readonly Lock _gate = new();
    private readonly Dictionary<string, TopicRelay> _relays = [];
    private readonly List<Task> _running = [];

    public override void Dispose()
    {
        base.Dispose();
        _batches.Dispose();
        _recordings.Dispose();
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var node = await hosted.NodeAsync(stoppingToken).ConfigureAwait(false);
        if (outbox.Options.Acks == Acks.Local
            && node.StoreDescription.StartsWith("memory (", StringComparison.Ordinal))
        {
            outbox.Logger.OnlyCopyInMemory(outbox.Name);
        }

        using var meter = outbox.Monitor.CreateMeter();
        using var problems = outbox.Monitor.ReportProblemsTo(node);

        // The work ends only at the shutdown, which a provider may report with any exception.
        await RunAsync(stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAll(_running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task RunAsync(CancellationToken stop)
    {
        if (await CheckDatabaseAsync(stop).ConfigureAwait(false) is { } refusal)
        {
            outbox.Monitor.ReportRefusal(refusal);
            await Task.Delay(Timeout.InfiniteTimeSpan, outbox.Time, stop).ConfigureAwait(false);
        }

        await Task.WhenAll(
                FollowCommitsAsync(stop), PollAsync(stop), new InboxCleaner(outbox).RunAsync(stop))
            .ConfigureAwait(false);
    }

    /// <summary>Waits until the tables can be read, which may take a migration.</summary>
    private async Task<DatabaseRefusal?> CheckDatabaseAsync(CancellationToken stop)
    {
        var check = new DatabaseCheck(outbox);
        for (var attempts = 0; ;)
        {
            var isReadable = false;
            try
            {
                if (await check.CheckConnectionAsync().ConfigureAwait(false) is { } refusal)
                {
                    return refusal;
                }

                await outbox.UseContextAsync(db => ReadBacklogAsync(db, stop))
                    .ConfigureAwait(false);
                isReadable = true;
                return await outbox.UseContextAsync(db => check.CheckRoundTripAsync(db, stop))
                    .ConfigureAwait(false);
            }
            catch (DbException e) when (isReadable && ++attempts == CheckAttemptsMax)
            {
                // A relay can work without the right to insert messages.
                outbox.Logger.DatabaseNotChecked(outbox.Name, e.Message);
                return null;
            }
            catch (Exception e) when (!stop.IsCancellationRequested)
            {
                outbox.Monitor.ReportPollFailure(e);
            }

            await Task.Delay(CheckInterval, outbox.Time, stop).ConfigureAwait(false);
        }
    }

    private async Task FollowCommitsAsync(CancellationToken stop)
    {
        await foreach (var topic in outbox.Commits.Topics.ReadAllAsync(stop).ConfigureAwait(false))
        {
            Wake(topic, stop);
        }
    }

    private async Task PollAsync(CancellationToken stop)
    {
        while (true)
        {
            try
            {
                var backlog = await outbox.UseContextAsync(db => ReviewBacklogAsync(db, stop))
                    .ConfigureAwait(false);
                outbox.Monitor.ReportBacklog(backlog);
                foreach (var topic in backlog.Topics.Where(topic => topic.Waiting > 0))
                {
                    Wake(topic.Name, stop);
                }
            }
            catch (Exception e) when (!stop.IsCancellationRequested)
            {
                outbox.Monitor.ReportPollFailure(e);
            }

            await Task.Delay(outbox.Options.PollInterval, outbox.Time, stop).ConfigureAwait(false);
        }
    }

    private async Task<OutboxBacklog> ReviewBacklogAsync(DbContext db, CancellationToken stop)
    {
        var backlog = await ReadBacklogAsync(db, stop).ConfigureAwait(false);
        foreach (var topic in backlog.Topics.Where(topic => topic.LastRetryAt > 0))
        {
            await new TopicRows(outbox, topic.Name).CorrectRetriesAsync(db, topic.LastRetryAt, stop)
                .ConfigureAwait(false);
        }

        return backlog;
    }

    private async Task<OutboxBacklog> ReadBacklogAsync(DbContext db, CancellationToken stop)
    {
        await outbox.Clock.CompareAsync(db, stop).ConfigureAwait(false);
        var backlog =
            await OutboxBacklog.ReadAsync(db, outbox.Clock.DueBy, stop).ConfigureAwait(false);
        outbox.Databases.NoteRelay(db);
        return backlog;
    }

    private void Wake(string topic, CancellationToken stop)
    {
        lock (_gate)
        {
            if (!_relays.TryGetValue(topic, out var relay))
            {
                relay = new(outbox, topic, publisher, _batches, _recordings);
                _relays.Add(topic, relay);
                _running.Add(relay.RunAsync(stop));
            }

            relay.Wake();
        }
    }
}
