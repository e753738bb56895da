using System.Net.Quic;
using System.Runtime.Versioning;

namespace Gossip.Actors.Api.Options;

/// <summary>Whether this machine can use QUIC. Asking loads the native library.</summary>
internal static class QuicSupport
{
    public const string Missing =
        "QUIC is not supported on this platform. On Linux, install Microsoft's package libmsquic "
        + "from packages.microsoft.com, and keep IPv6 enabled in the kernel. Windows needs version "
        + "11 or Server 2022. Otherwise use tcp or websocket";

    [SupportedOSPlatformGuard("linux")]
    [SupportedOSPlatformGuard("macos")]
    [SupportedOSPlatformGuard("windows")]
    public static bool IsAvailable => QuicListener.IsSupported;
}
