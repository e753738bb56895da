using System.Net;

namespace Gossip.Host.Import;

/// <summary>One address of a Mosquitto listener, in the node's terms.</summary>
internal sealed record ImportedListener(
    MosquittoSection Source, string Scheme, IPEndPoint EndPoint, ImportedAccess Access)
{
    /// <summary>The value of extra-ciphers, or null.</summary>
    public string? ExtraCiphers { get; init; }

    /// <summary>Mosquitto checks no origin, and the node checks none if it verifies a password.
    /// </summary>
    public bool NeedsAnyOrigin => Scheme is "ws" or "wss"
        && Access is not { AllowAnonymous: false, ClientCertificate: null or "required" };

    public bool HasTls => Scheme is "mqtts" or "wss";

    public bool IsLoopback => IPAddress.IsLoopback(EndPoint.Address);
}

/// <summary>The settings that an address can have for itself. All paths are absolute.</summary>
internal sealed record ImportedAccess(bool AllowAnonymous, string? PasswordFile, string? AclFile)
{
    /// <summary>The value of client-certificate, or null for none.</summary>
    public string? ClientCertificate { get; init; }

    public string? ClientAuthority { get; init; }

    public string? ClientRevocations { get; init; }

    public bool IsOpen => AllowAnonymous && (PasswordFile ?? AclFile ?? ClientCertificate) is null;
}
