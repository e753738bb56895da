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

    private readonly SemaphoreSlim _batches = new(ConcurrentBatchesMax);
    private readonly Lock _gate = new();
    private readonly Dictionary<string, TopicRelay> _relays = [];
    private readonly List<Task> _running = [];

    public override void Dispose()
    {
        base.Dispose();
        _batches.Dispose();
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

        // These loops end only at the shutdown, which a provider may report with any exception.
        await Task.WhenAll(
                FollowCommitsAsync(stoppingToken),
                PollAsync(stoppingToken),
                new InboxCleaner(outbox).RunAsync(stoppingToken))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAll(_running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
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
                var backlog = await outbox.UseContextAsync(db => ReadBacklogAsync(db, stop))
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

    private async Task<OutboxBacklog> ReadBacklogAsync(DbContext db, CancellationToken stop)
    {
        await outbox.Clock.CompareAsync(db, stop).ConfigureAwait(false);
        return await OutboxBacklog.ReadAsync(db, outbox.Clock.DueBy, stop).ConfigureAwait(false);
    }

    private void Wake(string topic, CancellationToken stop)
    {
        lock (_gate)
        {
            if (!_relays.TryGetValue(topic, out var relay))
            {
                relay = new(outbox, topic, publisher, _batches);
                _relays.Add(topic, relay);
                _running.Add(relay.RunAsync(stop));
            }

            relay.Wake();
        }
    }
}
