using System.IO.Pipelines;
using System.Security.Cryptography;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Transport;
using Gossip.Mqtt.Wire;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Connections;

/// <summary>Reads a client's CONNECT, and finds out who the client is.</summary>
internal static class Handshake
{
    private static readonly MqttAccess Anonymous = new("");

    /// <exception cref="MqttRefusalException">The client is refused.</exception>
    public static async Task<(ConnectionTerms Terms, CancellationToken Revoked)> RunAsync(
        ClientLink link, PacketReader reader, MqttOptions options, Action<string> noteId,
        CancellationToken stop)
    {
        var packet = await ReadFirstAsync(link.Input, reader, stop).ConfigureAwait(false);
        var connect = (MqttConnectPacket)packet.Content;
        ConnectionTerms.Check(connect);
        var id = connect.ClientId.Length > 0
            ? connect.ClientId
            : RandomNumberGenerator.GetHexString(23, lowercase: true);
        noteId(id);
        var credentials = new MqttCredentials(id, connect.Username, connect.Password)
        {
            RemoteEndPoint = link.RemoteEndPoint,
            Certificate = link.Certificate,
        };
        CheckOrigin(link.Origin, credentials, options);
        var access = await AuthenticateAsync(credentials, options, stop).ConfigureAwait(false);
        MqttRefusalException.ThrowIf(
            access is null || access.Revoked.IsCancellationRequested,
            Reason.BadCredentials, "Its credentials were not accepted.");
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

    /// <summary>Any web page can open a WebSocket to loopback or to a private network.</summary>
    private static void CheckOrigin(string? origin, MqttCredentials client, MqttOptions options)
    {
        var provesPassword = options is { Authenticate: not null, AllowAnonymous: false }
            && !client.Password.IsEmpty;
        var isAllowed = origin is null || provesPassword
            || options.AllowedOrigins.Contains(origin, StringComparer.OrdinalIgnoreCase)
            || (Uri.TryCreate(origin, UriKind.Absolute, out var page) && page.IsLoopback);
        MqttRefusalException.ThrowIf(
            !isAllowed, Reason.NotAuthorized, "Its web page is not in mqtt.origins.");
    }

    private static async Task<MqttAccess?> AuthenticateAsync(
        MqttCredentials credentials, MqttOptions options, CancellationToken stop)
    {
        try
        {
            return options.Authenticate is { } check
                ? await check(credentials, stop).AsTask().WaitAsync(stop).ConfigureAwait(false)
                : Anonymous;
        }
        catch (Exception e) when (!stop.IsCancellationRequested)
        {
            throw new MqttRefusalException(Reason.ServerBusy, "Authenticate has failed.", e);
        }
    }
}
