using Gossip.Host.Contracts;
using Gossip.Host.Output;

namespace Gossip.Host.Client;

/// <summary>
/// Reads a stream, and opens it again when the node ends it or cannot be reached.
/// </summary>
internal sealed class StreamRetry(Terminal terminal, TimeProvider time)
{
    private static readonly TimeSpan RetryMin = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan RetryMax = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Repeats <paramref name="read"/> until it returns true; <paramref name="seen"/> counts the
    /// items read, <paramref name="resumption"/> describes where reading continues.
    /// </summary>
    public async Task RunAsync(
        Func<CancellationToken, Task<bool>> read, Func<long> seen, Func<string> resumption,
        CancellationToken stop)
    {
        var retry = RetryMin;
        while (true)
        {
            var before = seen();
            try
            {
                if (await read(stop))
                {
                    return;
                }

                terminal.Note($"the node closed the stream; {resumption()}");
            }
            catch (CommandException e) when (e.ExitCode == ExitCode.Unreachable
                || e.Code is "stopped")
            {
                if (retry == RetryMin)
                {
                    terminal.Note($"the node is unreachable; {resumption()}");
                }
            }

            retry = seen() > before ? RetryMin : retry;
            await Task.Delay(retry, time, stop);
            retry = TimeSpan.FromTicks(Math.Min(2 * retry.Ticks, RetryMax.Ticks));
        }
    }
}
