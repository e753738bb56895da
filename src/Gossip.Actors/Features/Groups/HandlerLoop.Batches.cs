using System.Collections.Immutable;
using Gossip.Actors.Features.Groups.Rules;

namespace Gossip.Actors.Features.Groups;

/// <summary>
/// Passes fetched messages to a handler of batches, in smaller parts after a failure. A part of one
/// message takes the ordinary path, so only a message that has run alone can be blamed.
/// </summary>
internal sealed partial class HandlerLoop<T>
{
    /// <summary>So many failures of single messages in a row suggest an outage.</summary>
    private const int FailuresInRowMax = 3;

    private readonly List<Settlement> _unsent = [];

    /// <summary>The last failure of several messages, until one of them fails alone.</summary>
    private (int Count, Exception Error)? _unexplained;

    private async Task HandleInPartsAsync(
        DeliveryReader<T> reader, ImmutableArray<GroupDelivery> batch)
    {
        List<GroupDelivery> open = [.. batch];
        try
        {
            for (var failures = 0; open.Count > 0 && failures < FailuresInRowMax
                && !worker.IsLeaving && handler.BatchSizeMax > 1;)
            {
                var (deliveries, messages, length) = ReadPart(reader, open);
                if (messages.Length > 0)
                {
                    // What is finished must not wait for the next call of the handler.
                    SendSettlements();
                }

                var began = node.Time.GetTimestamp();
                var first = messages.Length > 1
                    ? await AttemptAsync(deliveries, messages, null).ConfigureAwait(false)
                    : await HandleAsync(reader, open[0]).ConfigureAwait(false);
                if (first.Outcome == DeliveryOutcome.Handled)
                {
                    await FinishPartAsync(first, deliveries, messages.Length > 1 ? length : 1)
                        .ConfigureAwait(false);
                }
                else if (messages.Length <= 1)
                {
                    HoldBackKeyOf(first);
                }

                if (messages.Length > 0)
                {
                    var hasPassed = first.Outcome == DeliveryOutcome.Handled;
                    sizer.Note(messages.Length, hasPassed);
                    failures = hasPassed ? 0 : failures + (messages.Length == 1 ? 1 : 0);
                    _unexplained = failures > 0 ? null : _unexplained;

                    // A search among failures that take long leaves the rest to other handlers.
                    if (!hasPassed && open.Count > sizer.Size
                        && node.Time.GetElapsedTime(began) > MessagePicker.SlowAfter)
                    {
                        open[sizer.Size..].ForEach(Return);
                        open.RemoveRange(sizer.Size, open.Count - sizer.Size);
                    }
                }
            }

            if (_unexplained is var (count, error) && open.Count == 0)
            {
                failureLog.WriteForBatch(worker, count, error);
            }
        }
        finally
        {
            _unexplained = null;
            open.ForEach(Return);
            SendSettlements();
        }

        // The ordinary path counts the skipped messages between those that the handler got.
        async Task FinishPartAsync(
            Settlement first, ImmutableArray<GroupDelivery> handled, int length)
        {
            _unsent.Add(first);
            for (var (i, next) = (1, 1); i < length; i++)
            {
                var wasHandled = next < handled.Length && handled[next].Token == open[i].Token;
                next += wasHandled ? 1 : 0;
                _unsent.Add(wasHandled
                    ? new(open[i].Token, DeliveryOutcome.Handled)
                    : await HandleAsync(reader, open[i]).ConfigureAwait(false));
            }

            open.RemoveRange(0, length);
        }

        void HoldBackKeyOf(Settlement first)
        {
            var key = KeyOf(open[0]);
            _unsent.Add(first);
            open.FindAll(later => later.Token != first.Token && KeyOf(later) == key)
                .ForEach(Return);
            open.RemoveAll(delivery => KeyOf(delivery) == key);
        }
    }

    /// <summary>
    /// Reads the next part, which begins with a message for the handler and ends before one that
    /// can be neither handled nor passed over. It reads again after a failure, because the handler
    /// may have changed the values. The length includes the messages that are passed over.
    /// </summary>
    private (ImmutableArray<GroupDelivery>, Message<T>[], int Length) ReadPart(
        DeliveryReader<T> reader, List<GroupDelivery> open)
    {
        List<GroupDelivery> deliveries = [];
        List<Message<T>> messages = [];
        var length = 0;
        try
        {
            for (; length < open.Count && messages.Count < sizer.Size; length++)
            {
                if (reader.Read(open[length], out var error) is { } message)
                {
                    deliveries.Add(open[length]);
                    messages.Add(message);
                }
                else if (length == 0 || !PassesOver(open[length], error))
                {
                    break;
                }
            }
        }
        catch (OutOfMemoryException)
        {
            // The part ends here. If that message is alone and still too large, it is postponed.
        }

        return ([.. deliveries], [.. messages], length);
    }

    private void NoteBatchFailure(int count, Exception error)
    {
        if (error is not OneMessageException)
        {
            _unexplained = (count, error);
        }
        else if (handler.GiveUpBatches())
        {
            node.Logger.BatchesGivenUp(worker.Id.Name, worker.Topic, error);
        }
    }

    private ulong KeyOf(GroupDelivery delivery) =>
        worker.Options.RunOnOneNode ? 0 : delivery.Entry.OrderKeyOf(delivery.Index);

    private void Return(GroupDelivery delivery) =>
        _unsent.Add(new(delivery.Token, DeliveryOutcome.Returned));

    private void SendSettlements()
    {
        if (_unsent.Count > 0)
        {
            _ = _settled.ObserveFailure();
            _settled = worker.SettleAsync([.. _unsent]);
            _unsent.Clear();
        }
    }
}
