using System.Collections.Immutable;
using Proto = Gossip.Actors.Protocol.Wire.Proto;

namespace Gossip.Actors.Network.Remoting;

/// <summary>Sends and receives <see cref="IRefusalEvidence"/> before a connection is closed.
/// </summary>
internal static class RefusalExchange
{
    /// <summary>Anyone can be refused, and each entry costs the check of a signature.</summary>
    private const int FoundingsMax = 16;

    /// <summary>The refusal stands whatever happens here, so failures are ignored.</summary>
    public static async Task RunAsync(
        IConnection connection, IRefusalEvidence evidence, bool isRefusedHere,
        CancellationToken stop)
    {
        var peer = connection.Peer;
        try
        {
            var own = Encode(evidence.FindFor(peer, isRefusedHere));
            await connection.SendAsync([own], stop).ConfigureAwait(false);
            if (await connection.ReceiveAsync(stop).ConfigureAwait(false) is { } frame)
            {
                var entries = Decode(frame, isRefusedHere ? FoundingsMax : int.MaxValue);
                await evidence.ReceiveAsync(peer, entries, isRefusedHere).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (e is TransportException or FormatException
            or OperationCanceledException or GossipException)
        {
            // The site dials again in a few seconds.
        }
    }

    /// <summary>An empty frame is not valid, so a list without entries is an unknown field.
    /// </summary>
    private static byte[] Encode(IEnumerable<Entry> entries)
    {
        var room = ProtocolLimits.EntryBytesMax + WireLimits.ItemOverheadBytes;
        var fitting = entries.TakeWhile(e => (room -= e.Size + WireLimits.ItemOverheadBytes) >= 0);
        return MessageEncoder.EncodeEntries(fitting) is [_, ..] bytes ? bytes : [0x10, 0];
    }

    private static ImmutableArray<Entry> Decode(ReadOnlyMemory<byte> frame, int countMax)
    {
        var (items, entries) = (new RelayedItemDecoder(), ImmutableArray.CreateBuilder<Entry>());
        var reader = new ProtobufReader(frame);
        for (var fields = 0; fields < countMax && reader.Next(); fields++)
        {
            if (reader.Field == Proto.PolicyOffer.EntriesFieldNumber)
            {
                items.TakeEntry(reader.Bytes, entries);
            }
        }

        return entries.DrainToImmutable();
    }
}
