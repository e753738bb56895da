using Gossip.Actors.Protocol;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Output;

namespace Gossip.Host.Client;

/// <summary>
/// Prints this worker's share of a consumer group's messages. A message is acknowledged when the
/// reader of the output has taken it; see <see cref="TailOutput"/>.
/// </summary>
internal sealed class GroupTail(GroupClient group, Terminal terminal, TimeProvider time)
{
    /// <summary>The pauses between checks whether the output's reader has taken a line.</summary>
    private static readonly TimeSpan PauseFirst = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan PauseMax = TimeSpan.FromMilliseconds(100);

    /// <summary>A killed command repeats at most this many lines.</summary>
    private const int BatchMax = 100;

    /// <summary>Also the time between two checks of whether the group has finished.</summary>
    private static readonly TimeSpan ShortWait = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan LongWait = TimeSpan.FromSeconds(20);

    private readonly TailOutput _output = new(terminal, terminal.OpenPipe());
    private long _settled;

    public async Task RunAsync(long? count, bool follows, CancellationToken stop)
    {
        await group.OpenAsync(stop);
        for (var left = count ?? long.MaxValue; left > 0;)
        {
            var batch = await group.FetchAsync(
                (int)Math.Min(left, BatchMax), follows ? LongWait : ShortWait, stop);
            left -= batch.Length;
            var goesOn = batch.Length == 0
                ? follows || (await group.StatusesAsync(stop)).Any(status => status.Lag > 0)
                : await group.HoldAsync(
                    batch, () => PrintAsync(batch, mayEnd: count is not null || !follows, stop));
            if (!goesOn)
            {
                return;
            }
        }
    }

    /// <summary>Returns false if the reader seems to wait for this command to exit.</summary>
    private async Task<bool> PrintAsync(
        FetchedMessageShape[] batch, bool mayEnd, CancellationToken stop)
    {
        var open = new Queue<FetchedMessageShape>(batch);
        try
        {
            foreach (var message in batch)
            {
                stop.ThrowIfCancellationRequested();
                _output.Write(
                    terminal.IsJson ? ApiJson.Text(message) : message.Data ?? message.Base64,
                    ReadPosition.Start);
            }

            var begun = time.GetTimestamp();
            for (var pause = PauseFirst; _output.HasUnread; pause = Backoff.Next(pause, PauseMax))
            {
                if (mayEnd && Tail.GivesUpOn(_output, time.GetElapsedTime(begun), terminal))
                {
                    return false;
                }

                await Task.Delay(pause, time, stop);
                await AcknowledgeTakenAsync(open);
            }

            return true;
        }
        finally
        {
            await AcknowledgeTakenAsync(open);
            await group.ReleaseAsync([.. open]);
        }
    }

    private async Task AcknowledgeTakenAsync(Queue<FetchedMessageShape> open)
    {
        _output.Refresh();
        var taken = new List<FetchedMessageShape>();
        for (; _settled < _output.TakenCount && !_output.IsInDoubt; _settled++)
        {
            taken.Add(open.Dequeue());
        }

        await group.AcknowledgeAsync([.. taken]);
    }
}
