using System.Net;
using System.Security.Cryptography.X509Certificates;

namespace Gossip.Mqtt;

/// <summary>What a client presents when it connects.</summary>
/// <param name="ClientId">The id that it chose, or the one that the listener has assigned.</param>
/// <param name="UserName">Null if the client sent none.</param>
/// <param name="Password">Empty if the client sent none.</param>
public sealed record MqttCredentials(
    string ClientId, string? UserName, ReadOnlyMemory<byte> Password)
{
    /// <summary>The address of the client.</summary>
    public EndPoint? RemoteEndPoint { get; init; }

    /// <summary>The client's certificate, if the listener has asked for one.</summary>
    public X509Certificate2? Certificate { get; init; }
}
