using System.Diagnostics.CodeAnalysis;

namespace Gossip.Mqtt.Tests.Differential;

/// <summary>A broker did something that is not among the permitted outcomes.</summary>
internal sealed class DisagreementException(string message) : Exception(message)
{
    public static void ThrowUnless([DoesNotReturnIf(false)] bool isPermitted, string message)
    {
        if (!isPermitted)
        {
            throw new DisagreementException(message);
        }
    }
}
