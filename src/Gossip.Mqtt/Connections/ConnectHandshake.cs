using System.IO.Pipelines;
using Gossip.Actors.Api.Packages;
using Gossip.Mqtt.Access;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Transport;
using Gossip.Mqtt.Wire;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Connections;

/// <summary>Reads a client's CONNECT, and finds out who the client is.</summary>
internal static class ConnectHandshake
{
    /// <exception cref="MqttRefusalException">The client is refused.</exception>
    public static async Task<(ConnectionTerms Terms, CancellationToken Revoked)> RunAsync(
        ClientLink link, PacketReader reader, Admission admission, MqttOptions options,
        Action<string> noteId)
    {
        var stop = link.Dismissed;
        var packet = await ReadFirstAsync(link.Input, reader, stop).ConfigureAwait(false);
        var connect = (MqttConnectPacket)packet.Content;
        ConnectionTerms.Check(connect);
        var id = connect.ClientId.Length > 0
            ? connect.ClientId
            : NodeRandom.NextHex(23);
        noteId(id);
        var credentials = new MqttCredentials(id, connect.Username, connect.Password)
        {
            RemoteEndPoint = link.RemoteEndPoint,
            Certificate = link.Certificate,
        };
        var access = await admission.AdmitAsync(credentials, stop).ConfigureAwait(false);
        return (new(packet, reader.IsVersion5, id, access, options), access.Revoked);
    }

    private static async Task<ClientPacket> ReadFirstAsync(
        PipeReader input, PacketReader reader, CancellationToken stop)
    {
        ClientPacket? packet = null;
        while (packet is null)
        {
            var read = await input.ReadAsync(stop).ConfigureAwait(false);
            var buffer = read.Buffer;
            try
            {
                packet = reader.TryRead(ref buffer);
            }
            finally
            {
                input.AdvanceTo(buffer.Start, packet is null ? buffer.End : buffer.Start);
            }

            if (packet is null && read.IsCompleted)
            {
                throw new EndOfStreamException();
            }
        }

        return packet.Value;
    }
}
