using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.AspNetCore.SignalR.Instances;
using Gossip.AspNetCore.SignalR.Reports;

namespace Gossip.AspNetCore.SignalR;

/// <summary>
/// Makes a stopping instance wait until the others have handled its messages, or warn. They would
/// discard the messages of an instance that ends before it has answered their first probe.
/// Thread-safe.
/// </summary>
internal sealed class Departure(Backplane backplane, Roster roster)
{
    /// <summary>Nodes reconnect within this time, and a crashed instance delays a stop by it.
    /// </summary>
    private static readonly TimeSpan ReconnectTime = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(250);

    private bool _needsFlush;
    private long _waitedTicks;
    private volatile bool _hasWarned;

    private InstanceContext Context => backplane.Context;

    public void NoteMessage() => Volatile.Write(ref _needsFlush, true);

    /// <summary>
    /// Lets this instance's clients receive their messages, and closes their connections. It blocks
    /// because SignalR discards what they have not sent as soon as this returns.
    /// </summary>
    public void CloseClients()
    {
        var clients = backplane.Hubs.Clients.Where(client => client.CanCloseGracefully).ToList();
        if (clients is [])
        {
            return;
        }

        var closed = Task.WhenAll(clients.Select(client => client.CloseGracefullyAsync()));
        Clocks.WaitInShutdownAsync(closed, NodeShutdown.ClientTimeOf(Context.Node), Context.Time)
            .GetAwaiter().GetResult();
    }

    /// <summary>
    /// Flushes the messages of a job before any hosted service stops. An actor system can stop
    /// before the backplane, and leaves it too little time to connect.
    /// </summary>
    public Task PrepareAsync(CancellationToken stop) => backplane.Hubs.HaveHadClients
        ? Task.CompletedTask
        : FlushOrWarnAsync(isLastChance: false, stop);

    /// <summary>
    /// Flushes the messages since the last call, and tells the others not to wait for this
    /// instance any more.
    /// </summary>
    /// <param name="isLastChance">Whether no later call can continue a canceled flush.</param>
    /// <param name="stop">Ends the wait.</param>
    public async Task LeaveAsync(bool isLastChance, CancellationToken stop)
    {
        backplane.Outbox.BeginClose();
        var isSettled = await FlushOrWarnAsync(isLastChance, stop).ConfigureAwait(false);
        if (isSettled && !backplane.Outbox.HasLeft)
        {
            await backplane.Outbox.SayGoodbyeAsync().WaitAsync(stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Returns false if the flush was canceled, and is left to a later call.</summary>
    private async Task<bool> FlushOrWarnAsync(bool isLastChance, CancellationToken stop)
    {
        if (!Interlocked.Exchange(ref _needsFlush, false))
        {
            return true;
        }

        var isConfirmed = await TryFlushAsync(stop).ConfigureAwait(false);
        if (!isConfirmed && !isLastChance && stop.IsCancellationRequested)
        {
            NoteMessage();
            return false;
        }

        WarnOfPossibleLoss(isConfirmed);
        return true;
    }

    private async Task<bool> TryFlushAsync(CancellationToken stop)
    {
        var startedAt = Context.Now;
        using var late = new CancellationTokenSource(FindWaitLimit(), Context.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, late.Token);
        try
        {
            await backplane.Window.Drained.WaitAsync(either.Token).ConfigureAwait(false);
            while (roster.AwaitsDials)
            {
                await Task.Delay(RetryDelay, Clocks.Default, either.Token).ConfigureAwait(false);
            }

            TimeSpan? retryUntil = null;
            while (!await backplane.Rounds.FlushAsync(either.Token).ConfigureAwait(false))
            {
                retryUntil ??= Context.Now + ReconnectTime;
                if (Context.Now > retryUntil)
                {
                    return false;
                }

                await Task.Delay(RetryDelay, Context.Time, either.Token).ConfigureAwait(false);
            }

            return true;
        }
        catch (Exception e) when (e is OperationCanceledException or GossipException)
        {
            return false;
        }
        finally
        {
            Interlocked.Add(ref _waitedTicks, (Context.Now - startedAt).Ticks);
        }
    }

    /// <summary>A second long wait in vain would use up the host's shutdown timeout.</summary>
    private TimeSpan FindWaitLimit()
    {
        var left = Context.LeaveTime.Ticks - Interlocked.Read(ref _waitedTicks);
        return _hasWarned ? new(Math.Max(left, ReconnectTime.Ticks)) : Context.LeaveTime;
    }

    private void WarnOfPossibleLoss(bool isConfirmed)
    {
        if (_hasWarned || (!roster.HasMetAny && roster.IsAlone))
        {
            return;
        }

        if (!roster.HasMetAny && !backplane.Hubs.HaveHadClients)
        {
            _hasWarned = true;
            Context.Logger.NobodyReached(Context.Topic);
        }
        else if (!isConfirmed || roster.HasLost || roster.IsCutOffSinceStart)
        {
            _hasWarned = true;
            Context.Logger.LastMessagesUnconfirmed();
        }
    }
}
