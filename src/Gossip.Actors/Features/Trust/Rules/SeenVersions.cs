namespace Gossip.Actors.Features.Trust.Rules;

/// <summary>
/// Records how far one log of an author had seen another, at each of its slots. Only the slots at
/// which that grew are kept, in any order of arrival.
/// </summary>
internal sealed class SeenVersions
{
    private readonly List<(long Seq, long Seen)> _steps = [];

    public int Count => _steps.Count;

    public void Add(long seq, long seen)
    {
        var at = IndexAfter(seq);
        if (at > 0 && _steps[at - 1].Seen >= seen)
        {
            return;
        }

        var needless = _steps.Skip(at).TakeWhile(step => step.Seen <= seen).Count();
        _steps.RemoveRange(at, needless);
        _steps.Insert(at, (seq, seen));
    }

    /// <summary>Returns how far an entry at this slot had seen the other log.</summary>
    public long At(long seq) => IndexAfter(seq) is > 0 and var at ? _steps[at - 1].Seen : 0;

    /// <summary>The first step that comes after this slot.</summary>
    private int IndexAfter(long seq) => ~_steps.BinarySearch((seq, long.MaxValue));
}
