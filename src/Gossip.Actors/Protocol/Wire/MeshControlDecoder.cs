using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Wire;

/// <summary>Decodes what a peer says about the mesh of a topic.</summary>
internal static class MeshControlDecoder
{
    private const int FieldsMax = 16;

    /// <summary>Reads a prune's backoff; a longer one than any node may set is cut.</summary>
    public static TimeSpan Backoff(ReadOnlyMemory<byte> body)
    {
        var milliseconds = ProtobufFieldBudget.Parse<Proto.Prune>(body, FieldsMax).BackoffMs;
        return TimeSpan.FromMilliseconds(
            Math.Min(milliseconds, GossipMeshOptions.BackoffMost.TotalMilliseconds));
    }

    /// <summary>
    /// Reads the logs of a choke or an unchoke. The generated parser would allocate too much for
    /// so many.
    /// </summary>
    public static ImmutableArray<LogId> Logs(ReadOnlyMemory<byte> body)
    {
        var reader = new ProtobufReader(body);
        var count = reader.Count(Proto.Choke.LogsFieldNumber);
        if (count > WireLimits.ChokesMax)
        {
            throw new FormatException(
                $"A mesh message lists {count} logs, but the limit is {WireLimits.ChokesMax}.");
        }

        var logs = ImmutableArray.CreateBuilder<LogId>(count);
        while (reader.Next())
        {
            if (reader.Field == Proto.Choke.LogsFieldNumber)
            {
                logs.Add(RowDecoder.Log(reader.Bytes));
            }
        }

        return logs.DrainToImmutable();
    }
}
