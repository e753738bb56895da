namespace Gossip.AspNetCore.Api;

/// <summary>Feature of a connection that the server may close to make room for another.</summary>
internal interface IEvictableConnection
{
    /// <summary>Protects the connection, because it has sent a whole, authorized request.</summary>
    void Trust();
}
