namespace Gossip.Actors.Protocol.AntiEntropy.Sets;

/// <summary>Why a method ended without the differences. Its messages have these numbers.</summary>
internal enum GiveUpReason : byte
{
    /// <summary>To show everything costs less.</summary>
    ManyDifferences = 1,

    /// <summary>More bytes, messages or elements than a method takes.</summary>
    LimitExceeded = 2,

    /// <summary>More messages brought no more differences: somebody chose the elements.</summary>
    Stalled = 3,

    /// <summary>No honest node sends such a message.</summary>
    Malformed = 4,
}
