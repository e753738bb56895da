namespace Gossip.Crash.Tests;

/// <summary>For tests that allow no warning, because a starved node warns that it lags.</summary>
[CollectionDefinition(nameof(WithoutOtherTrials), DisableParallelization = true)]
public sealed class WithoutOtherTrials;
