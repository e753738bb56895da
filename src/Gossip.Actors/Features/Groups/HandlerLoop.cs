using System.Collections.Immutable;
using Gossip.Actors.Features.Groups.Rules;

namespace Gossip.Actors.Features.Groups;

/// <summary>
/// Fetches messages, and calls a handler for each of them or for batches of them.
/// </summary>
internal sealed partial class HandlerLoop<T>(
    NodeContext node, LocalWorker worker, RunningHandlers running, MessageTypes types,
    HandlerFailureLog failureLog, GroupHandler<T> handler, BatchSizer sizer)
    where T : notnull
{
    /// <summary>A batch ends after this time, so its bucket can move and others get a turn.
    /// </summary>
    private readonly TimeSpan _batchTime = TimeSpan.FromMilliseconds(10);
    private readonly ReadPolicy _policy = ReadPolicy.OfGroup(worker.Options.SkipUnknownTypes);
    private readonly RunningHandlers.Slot _slot = new();

    /// <summary>It fails only with the actor, whose successor delivers the messages again.
    /// </summary>
    private Task _settled = Task.CompletedTask;

    /// <summary>Handles one batch after another, until the worker leaves.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        running.Add(_slot, worker);
        try
        {
            while (!worker.IsLeaving && !stop.IsCancellationRequested)
            {
                var size = handler.FetchSize(sizer);
                var batch = await worker
                    .FetchAsync(size, TimeSpan.FromMinutes(1), isForHandler: true)
                    .ConfigureAwait(false);

                // Awaited only now, which saves a round trip.
                await _settled.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (!batch.IsEmpty)
                {
                    await HandleAndSettleAsync(batch).ConfigureAwait(false);
                }
            }
        }
        finally
        {
            running.Remove(_slot);
        }
    }

    /// <summary>Handles and settles one batch that the caller has fetched.</summary>
    public async Task RunOnceAsync(ImmutableArray<GroupDelivery> batch)
    {
        running.Add(_slot, worker);
        try
        {
            await HandleAndSettleAsync(batch).ConfigureAwait(false);
        }
        finally
        {
            running.Remove(_slot);
        }

        await _settled.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>
    /// Stops at the first failure, because later messages must not overtake that one. The rest is
    /// returned even after an exception, because a handler's batch has no timeout.
    /// </summary>
    private async Task HandleAndSettleAsync(ImmutableArray<GroupDelivery> batch)
    {
        // A reader keeps its last entry, so it must not outlive the batch.
        var reader = new DeliveryReader<T>(worker.Topic, new(types));
        if (handler.BatchSizeMax > 1)
        {
            await HandleInPartsAsync(reader, batch).ConfigureAwait(false);
            return;
        }

        var run = new BatchRun(worker, batch, node.Time);
        try
        {
            var began = node.Time.GetTimestamp();
            for (var next = 0; next < batch.Length && !worker.IsLeaving; next++)
            {
                // For the quickest handlers, reading the clock is a twentieth of the whole cost.
                var handling = HandleAsync(reader, batch[next]);
                var readsClock = !handling.IsCompleted || next % 16 == 0;
                var settlement = await handling.ConfigureAwait(false);
                if (!run.Add(settlement) || settlement.Outcome != DeliveryOutcome.Handled
                    || (readsClock && node.Time.GetElapsedTime(began) >= _batchTime))
                {
                    break;
                }
            }
        }
        finally
        {
            _settled = run.EndAsync();
        }
    }

    private ValueTask<Settlement> HandleAsync(DeliveryReader<T> reader, GroupDelivery delivery)
    {
        Message<T>? message;
        UnreadableMessageException? error;
        try
        {
            message = reader.Read(delivery, out error);
        }
        catch (OutOfMemoryException e)
        {
            return new(Postpone(delivery, e));
        }

        if (message is not null)
        {
            return AttemptAsync([delivery], [message], null);
        }

        if (PassesOver(delivery, error))
        {
            if (error is not null)
            {
                worker.ReportSkipped(delivery, error);
            }

            return new(new Settlement(delivery.Token, DeliveryOutcome.Handled));
        }

        if (error is not { IsTypeUnknown: false })
        {
            if (IsWantedByOthers(delivery))
            {
                return new(new Settlement(delivery.Token, DeliveryOutcome.LeftToOthers));
            }

            worker.AdviseSkipping(delivery, error!);
        }

        return AttemptAsync([delivery], [], error);
    }

    /// <summary>Whether a message that the reader has not returned counts as handled.</summary>
    private bool PassesOver(GroupDelivery delivery, UnreadableMessageException? error) =>
        (error is null
            || (error.IsTypeUnknown && _policy.ActionFor(error) == UnreadableAction.Skip))
        && !IsWantedByOthers(delivery);

    private static bool IsWantedByOthers(GroupDelivery delivery) =>
        delivery.OtherWorkersTypes != TypeSelection.None && delivery.OtherWorkersTypes
            .Includes(MessageTypes.NameOf(delivery.Entry.Payloads[delivery.Index]));

    /// <summary>Returns the outcome for the first message. Only a single one can fail.</summary>
    private async ValueTask<Settlement> AttemptAsync(
        ImmutableArray<GroupDelivery> deliveries, Message<T>[] messages,
        UnreadableMessageException? unreadable)
    {
        var delivery = deliveries[0];
        using var span = MessageTracing.IsOn
            ? MessageTracing.StartProcess(
                worker.Topic.Value, [.. deliveries.Select(each => each.Entry.Payloads[each.Index])],
                LocalWorker.IdOf(delivery), worker.Id.Name)
            : null;
        for (var i = 0; i < messages.Length && !worker.Options.RunOnOneNode; i++)
        {
            worker.MissingKeys.Check(deliveries[i], messages[i].Value, types);
        }

        _slot.Delivery = delivery;
        using var ids =
            new AttemptMessageIds(worker.Id.Name, worker.Topic, deliveries, handler.FailedOutputs);
        try
        {
            var readable = unreadable is null ? messages : throw unreadable;
            await handler.InvokeAsync(readable, worker.Aborted).ConfigureAwait(false);
            return new(delivery.Token, DeliveryOutcome.Handled);
        }
#pragma warning disable CA1031 // Not swallowed: the message is tried again.
        catch (Exception e)
#pragma warning restore CA1031
        {
            // During a shutdown, the services that a handler uses may fail through no fault of it.
            if (worker.IsLeaving)
            {
                if (worker.Aborted.IsCancellationRequested)
                {
                    var (id, label) = (LocalWorker.IdOf(delivery), MessageLabel.Of(delivery));
                    node.Logger.HandlerCanceled(worker.Id.Name, worker.Topic, id, label);
                }

                return new(delivery.Token, DeliveryOutcome.Returned);
            }

            ids.Fail();
            MessageTracing.Fail(span, e);
            if (deliveries.Length > 1)
            {
                NoteBatchFailure(deliveries.Length, e);
                return new(delivery.Token, DeliveryOutcome.Returned);
            }

            if (e.GetBaseException() is OutOfMemoryException)
            {
                return Postpone(delivery, e);
            }

            // No later version of the application can read the invalid JSON of a device.
            var isInvalid = unreadable is { TypeName: null, IsTypeUnknown: false }
                && typeof(T) != typeof(string);
            var isFinal = isInvalid || IsPermanent(e);
            var isLast = isFinal || delivery.IsLast;
            failureLog.Write(worker, delivery, isLast, e);
            var error = MessageFailure.ErrorOf(PermanentFailureException.FindIn(e) ?? e);
            if (!isFinal && unreadable is null && e.GetBaseException() is var cause
                && !error.Contains(cause.Message, StringComparison.Ordinal))
            {
                // An exception of EF Core, for example, only refers to its inner one.
                error += $" ---> {MessageFailure.ErrorOf(cause)}";
            }

            worker.LastError = error;
            return new(delivery.Token, DeliveryOutcome.Failed, error)
            {
                IsFinal = isFinal,
                Published = ids.Published,
            };
        }
        finally
        {
            _slot.Delivery = null;
        }
    }

    /// <summary>Running out of memory is never the fault of the message that meets it.</summary>
    private Settlement Postpone(GroupDelivery delivery, Exception cause)
    {
        failureLog.Write(worker, delivery, isLast: false, cause);
        return new(delivery.Token, DeliveryOutcome.Postponed, MessageFailure.ErrorOf(cause));
    }

    private bool IsPermanent(Exception failure)
    {
        try
        {
            return PermanentFailureException.FindIn(failure) is not null
                || worker.Options.IsPermanentFailure?.Invoke(failure) == true;
        }
#pragma warning disable CA1031 // The attempt must still count, or the message would never end.
        catch (Exception e)
#pragma warning restore CA1031
        {
            node.Logger.FailureRuleFailed(worker.Id.Name, worker.Topic, e);
            return false;
        }
    }
}
