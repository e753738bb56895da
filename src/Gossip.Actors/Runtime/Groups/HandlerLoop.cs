using System.Collections.Immutable;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Gossip.Actors.Diagnostics;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Fetches messages of one bucket at a time, and calls a handler for each. Quick handlers share one
/// exchange with the actor among many messages.
/// </summary>
internal sealed class HandlerLoop<T>(
    NodeContext node, LocalWorker worker, RunningHandlers running, MessageTypes types,
    Func<Message<T>, CancellationToken, Task> handler)
    where T : notnull
{
    public const int BatchMax = 256;

    /// <summary>A batch ends after this time, so its bucket can move and others get a turn.
    /// </summary>
    private readonly TimeSpan _batchTime = TimeSpan.FromMilliseconds(10);
    private readonly DeliveryReader<T> _reader = new(worker.Topic, new(types));
    private readonly ReadPolicy _policy = ReadPolicy.Of(worker.Options);
    private readonly RunningHandlers.Slot _slot = new();

    public async Task RunAsync()
    {
        // The loop must not continue the trace of whoever started the worker.
        Activity.Current = null;
        running.Add(_slot, worker);
        var settled = Task.CompletedTask;
        while (!worker.IsLeaving && !node.Stopping.IsCancellationRequested)
        {
            try
            {
                var batch = await worker
                    .FetchAsync(BatchMax, TimeSpan.FromMinutes(1), isForHandler: true)
                    .ConfigureAwait(false);

                // Awaited only now, which saves a round trip. It fails only with the actor.
                await settled.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (!batch.IsEmpty)
                {
                    settled = worker.SettleAsync(await HandleAsync(batch).ConfigureAwait(false));
                }
            }
            catch (GossipException)
            {
                // The actor is restarting or the store has failed, which is logged; or the node has
                // stopped.
                await Task.Delay(RestartBackoff.Min, node.Time, node.Stopping)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        running.Remove(_slot);
    }

    /// <summary>Handles and settles one batch that the caller has fetched.</summary>
    public async Task RunOnceAsync(ImmutableArray<GroupDelivery> batch)
    {
        running.Add(_slot, worker);
        Task settled = worker.SettleAsync(await HandleAsync(batch).ConfigureAwait(false));
        running.Remove(_slot);

        // It fails only with the actor, whose successor delivers the messages again.
        await settled.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Stops at the first failure: later messages must not overtake that one.</summary>
    private async Task<ImmutableArray<Settlement>> HandleAsync(ImmutableArray<GroupDelivery> batch)
    {
        var (settlements, began) = (new Settlement[batch.Length], node.Time.GetTimestamp());
        var goesOn = true;
        for (var i = 0; i < batch.Length; i++)
        {
            settlements[i] = goesOn && !worker.IsLeaving
                ? await HandleAsync(batch[i]).ConfigureAwait(false)
                : new(batch[i].Token, DeliveryOutcome.Returned);
            goesOn = settlements[i].Outcome == DeliveryOutcome.Handled
                && node.Time.GetElapsedTime(began) < _batchTime;
        }

        return ImmutableCollectionsMarshal.AsImmutableArray(settlements);
    }

    private ValueTask<Settlement> HandleAsync(GroupDelivery delivery)
    {
        var message = _reader.Read(delivery, out var error);
        if (message is not null || error is { IsTypeUnknown: false })
        {
            return AttemptAsync(delivery, message, error);
        }

        var payload = delivery.Entry.Payloads[delivery.Index];
        if (delivery.OtherWorkersTypes != TypeSelection.None
            && delivery.OtherWorkersTypes.Includes(MessageTypes.NameOf(payload)))
        {
            return new(new Settlement(delivery.Token, DeliveryOutcome.LeftToOthers));
        }

        if (error is not null)
        {
            if (_policy.ActionFor(error) != UnreadableAction.Skip)
            {
                return AttemptAsync(delivery, null, error);
            }

            worker.LogSkipped(delivery, error);
        }

        return new(new Settlement(delivery.Token, DeliveryOutcome.Handled));
    }

    private async ValueTask<Settlement> AttemptAsync(
        GroupDelivery delivery, Message<T>? message, UnreadableMessageException? unreadable)
    {
        using var span = MessageTracing.IsOn
            ? MessageTracing.StartProcess(
                worker.Topic.Value, [delivery.Entry.Payloads[delivery.Index]],
                MessageOrigin.IdOf(delivery.Entry.Entry.Id, delivery.Index), worker.Id.Name)
            : null;
        _slot.Delivery = delivery;
        try
        {
            using var ids = new HandlerMessageIds(worker.Id, worker.Topic, delivery);
            await handler(message ?? throw unreadable!, worker.Aborted).ConfigureAwait(false);
            return new(delivery.Token, DeliveryOutcome.Handled);
        }
#pragma warning disable CA1031 // Not swallowed: the message is tried again.
        catch (Exception e)
#pragma warning restore CA1031
        {
            // During a shutdown, the services that a handler uses may fail through no fault of it.
            if (worker.IsLeaving)
            {
                return new(delivery.Token, DeliveryOutcome.Returned);
            }

            MessageTracing.Fail(span, e);
            node.Logger.HandlerFailed(
                worker.Id.Name, worker.Topic,
                MessageOrigin.IdOf(delivery.Entry.Entry.Id, delivery.Index), delivery.Attempt,
                worker.Settings.AttemptsMax, e);
            return new(delivery.Token, DeliveryOutcome.Failed, MessageFailure.ErrorOf(e));
        }
        finally
        {
            _slot.Delivery = null;
        }
    }
}
