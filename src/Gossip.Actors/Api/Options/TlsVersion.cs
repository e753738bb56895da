namespace Gossip.Actors;

/// <summary>The versions of TLS that a node uses.</summary>
public enum TlsVersion
{
    /// <summary>Only TLS 1.3. A system that lacks it uses TLS 1.2, but only on loopback.</summary>
    Tls13,

    /// <summary>TLS 1.3 if both sides have it, and otherwise TLS 1.2.</summary>
    Any,

    /// <summary>Only TLS 1.2, for example to test a system that lacks TLS 1.3.</summary>
    Tls12,
}
