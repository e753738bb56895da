using System.Text;
using Gossip.Host.Client;
using Gossip.Host.Contracts;
using Gossip.Host.Output;

namespace Gossip.Host.Demo;

/// <summary>
/// Publishes lines round-robin through all nodes at once. A line that a dead node cannot have
/// received goes to another node; one whose answer never came is never sent again.
/// </summary>
internal sealed class LoadGenerator(DemoNode[] members, LineOutcomes outcomes, TimeProvider time)
{
    // Enough to keep a node busy, few enough that a kill leaves few outcomes unknown.
    private const int LinesPerNode = 4;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    /// <summary>Publishes these lines; on return each has an outcome.</summary>
    public Task PublishAsync(Range range, CancellationToken stop)
    {
        var (first, count) = range.GetOffsetAndLength(outcomes.Count);
        return Parallel.ForEachAsync(
            Enumerable.Range(first, count),
            new ParallelOptions
            {
                MaxDegreeOfParallelism = members.Length * LinesPerNode,
                CancellationToken = stop,
            },
            async (line, ended) =>
            {
                LineOutcomes.Outcome outcome;
                for (var node = line; (outcome = await TryAsync(
                    members[node % members.Length].Client!, line, ended))
                    == LineOutcomes.Outcome.Unsent; node++)
                {
                    await Task.Delay(Pause, time, ended);
                }

                outcomes.Record(line, outcome);
            });
    }

    private async Task<LineOutcomes.Outcome> TryAsync(
        NodeClient client, int line, CancellationToken stop)
    {
        try
        {
            await client.PublishAsync(
                DemoSettings.Topic, Encoding.UTF8.GetBytes(outcomes.Payload(line)), null, stop);
            return LineOutcomes.Outcome.Acknowledged;
        }
        catch (CommandException e) when (e.InnerException is HttpRequestException
        {
            HttpRequestError: HttpRequestError.ConnectionError,
        })
        {
            return LineOutcomes.Outcome.Unsent;
        }
        catch (CommandException e) when (e.ExitCode == ExitCode.Unreachable)
        {
            return LineOutcomes.Outcome.Unknown;
        }
    }
}
