namespace Gossip.Crash;

/// <summary>A check of a <see cref="ContainerRun"/> has failed.</summary>
internal sealed class ContainerTrialException(string message) : Exception(message)
{
    public static void ThrowUnless(bool isMet, string message)
    {
        if (!isMet)
        {
            throw new ContainerTrialException(message);
        }
    }
}
