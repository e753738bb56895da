using System.Data.Common;
using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Hosting;

namespace Gossip.EntityFrameworkCore;

/// <summary>
/// Runs a <see cref="TopicRelay"/> for each topic, and wakes it after a commit or when a poll finds
/// rows for it.
/// </summary>
internal sealed class RelayService(
    DbOutbox outbox, HostedGossip hosted, IGossipPublisher publisher) : BackgroundService
{
    /// <summary>Stays well below the size of a typical pool of database connections.</summary>
    private const int ConcurrentBatchesMax = 8;

    /// <summary>A check that the database refuses this often has not merely met an outage.
    /// </summary>
    private const int CheckAttemptsMax = 3;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    /// <summary>
    /// A server can restart or fail over between two polls. Until a check records its new signs,
    /// the original looks like a copy at any other address.
    /// </summary>
    private static readonly TimeSpan CopyCheckInterval = TimeSpan.FromSeconds(30);

    private readonly SemaphoreSlim _batches = new(ConcurrentBatchesMax);
    private readonly SemaphoreSlim _recordings = new(ConcurrentBatchesMax);
    private readonly Lock _gate = new();
    private readonly Dictionary<string, TopicRelay> _relays = [];
    private readonly Dictionary<string, DelayedRows> _timers = [];
    private readonly List<Task> _running = [];
    private int _checks;
    private int _refusedChecks;
    private bool _isDatabaseUsable;

    /// <summary>Whether a read has failed since the last successful poll.</summary>
    private bool _hasFailed;

    private long? _copyCheckedAt;

    public override void Dispose()
    {
        base.Dispose();
        _batches.Dispose();
        _recordings.Dispose();
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // The check below repeats the work of a preparation that fails, and reports the cause.
        await outbox.Preparation.WaitAsync(stoppingToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (await WaitForNodeAsync(stoppingToken).ConfigureAwait(false) is not { } node)
        {
            return;
        }

        if (outbox.Options.PeersMin == 0 && NodeStore.HasEphemeralDisk(node))
        {
            outbox.Logger.OnlyCopyIsEphemeral(outbox.Name);
        }

        using var meter = outbox.Monitor.CreateMeter();
        using var problems = outbox.Monitor.ReportProblemsTo(node);
        using var jobs = new PackageJobs(node, hasOwnHealthCheck: true)
        {
            Time = outbox.Time,
            Owner = outbox.Name,
            DescribeFailure = outbox.Monitor.DescribeFailure,

            // A host that is only disposed of closes its container before it ends this service.
            IsExpected = e => e is ObjectDisposedException { ObjectName: nameof(IServiceProvider) },
        };
        outbox.Monitor.Jobs = jobs;
        var check = new PackageJob("outbox-check", "read its table", CheckDatabaseAsync)
        {
            RetryDelay = CheckInterval,
            HasRecovered = () => false,
        };
        await jobs.Start(check, stoppingToken).ConfigureAwait(false);
        if (_isDatabaseUsable)
        {
            await RelayAsync(jobs, stoppingToken).ConfigureAwait(false);
        }

        // The problems and the metrics last until the shutdown, even if no job runs.
        await Task.Delay(Timeout.InfiniteTimeSpan, outbox.Time, stoppingToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>
    /// Returns null if the node does not start, or the application ends first. The host reports the
    /// cause already, and would report an exception from here again as a failure of the relay.
    /// </summary>
    private async Task<GossipNode?> WaitForNodeAsync(CancellationToken stop)
    {
        var start = hosted.NodeAsync(stop);
        await ((Task)start).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return start.IsCompletedSuccessfully ? hosted.Node : null;
    }

    private async Task RelayAsync(PackageJobs jobs, CancellationToken stop)
    {
        PackageJob[] work =
        [
            new("outbox-commits", "follow its commits", token => FollowCommitsAsync(Wake, token)),
            new("outbox-poll", "read its table", token => PollAsync(Wake, token))
            {
                Interval = outbox.Options.PollInterval,
                RetryDelay = outbox.Options.PollInterval,
            },
            new InboxCleaner(outbox).Job,
        ];
        await Task.WhenAll(work.Select(job => jobs.Start(job, stop))).ConfigureAwait(false);
        await Task.WhenAll(_running).ConfigureAwait(false);

        void Wake(string topic) => GetOrStartRelay(topic, jobs, stop).Wake();
    }

    /// <summary>Fails until the tables can be read, which may take a migration.</summary>
    private async Task CheckDatabaseAsync(CancellationToken stop)
    {
        _hasFailed = ++_checks > 1;
        var check = new DatabaseCheck(outbox);
        var refusal = await check.CheckConnectionAsync().ConfigureAwait(false)
            ?? await CheckTablesAsync(check, stop).ConfigureAwait(false);
        _isDatabaseUsable = refusal is null;
        if (refusal is not null)
        {
            outbox.Monitor.ReportRefusal(refusal);
        }
        else if (await outbox.UseContextAsync(SqliteWriteLock.LacksWriteAheadLogAsync)
            .ConfigureAwait(false))
        {
            outbox.Logger.WriteAheadLogMissing(outbox.Name);
        }
    }

    private async Task<DatabaseRefusal?> CheckTablesAsync(
        DatabaseCheck check, CancellationToken stop)
    {
        await outbox.UseContextAsync(db => ReadBacklogAsync(db, stop)).ConfigureAwait(false);
        if (await outbox.Copies.FindRefusalAsync().WaitAsync(stop).ConfigureAwait(false) is { } why)
        {
            return new($"does not use its tables. {why}");
        }

        await outbox.UseContextAsync(db => outbox.Tokens.NoteAllAsync(db, stop))
            .ConfigureAwait(false);
        try
        {
            return await outbox.UseContextAsync(db => check.CheckRoundTripAsync(db, stop))
                .ConfigureAwait(false);
        }
        catch (DbException e) when (++_refusedChecks >= CheckAttemptsMax)
        {
            // A relay can work without the right to insert messages.
            outbox.Logger.DatabaseNotChecked(outbox.Name, e.Message);
            return null;
        }
    }

    private async Task FollowCommitsAsync(Action<string> wake, CancellationToken stop)
    {
        await foreach (var topic in outbox.Commits.Topics.ReadAllAsync(stop).ConfigureAwait(false))
        {
            wake(topic);
        }
    }

    private async Task PollAsync(Action<string> wake, CancellationToken stop)
    {
        using var untraced = OutboxSpans.EnterUntraced();
        _copyCheckedAt ??= outbox.Time.GetTimestamp();
        if (_hasFailed || outbox.Time.GetElapsedTime(_copyCheckedAt.Value) > CopyCheckInterval)
        {
            _hasFailed = true;
            _copyCheckedAt = outbox.Time.GetTimestamp();
            if (await outbox.Copies.FindRefusalAsync(repeats: true).WaitAsync(stop)
                .ConfigureAwait(false) is { } refusal)
            {
                throw new GossipException(GossipErrorCodes.StoreCopied, refusal);
            }
        }

        _hasFailed = true;
        var backlog = await outbox.UseContextAsync(db => ReviewBacklogAsync(db, stop))
            .ConfigureAwait(false);
        _hasFailed = false;
        outbox.Monitor.ReportBacklog(backlog);
        foreach (var topic in backlog.Topics.Where(topic => topic.Waiting > 0))
        {
            wake(topic.Name);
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

        foreach (var topic in backlog.Topics.Where(topic => topic.Delayed > 0))
        {
            _timers.TryAdd(topic.Name, new(outbox, topic.Name));
            await _timers[topic.Name].SweepAsync(db, stop).ConfigureAwait(false);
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

    private TopicRelay GetOrStartRelay(string topic, PackageJobs jobs, CancellationToken stop)
    {
        lock (_gate)
        {
            if (!_relays.TryGetValue(topic, out var relay))
            {
                relay = new(outbox, topic, publisher, _batches, _recordings);
                _relays.Add(topic, relay);
                _running.Add(jobs.Start(relay.Job, stop));
            }

            return relay;
        }
    }
}
