using System.Collections.Immutable;
using Gossip.Actors.Diagnosis;

namespace Gossip.Actors.Features.Tracing.Diagnosis;

/// <summary>A cause for which a node may lack an entry.</summary>
/// <param name="Code">Stable name of the cause.</param>
/// <param name="Stage">Where it stops the entry.</param>
/// <param name="Cause">One sentence.</param>
/// <param name="Who">Who can mend it.</param>
/// <param name="Evidence">What shows that it is so; null when it is not.</param>
internal sealed record DiagnosisRule(
    string Code, DiagnosisStage Stage, string Cause, string Who,
    Func<DiagnosisFacts, string?> Evidence)
{
    /// <summary>The command that mends it.</summary>
    public Func<DiagnosisFacts, string?> Command { get; init; } = _ => null;

    /// <summary>Whether the command is for the node that was asked.</summary>
    public Func<DiagnosisFacts, bool> RunsHere { get; init; } = f => DiagnosisRules.IsHere(Who, f);

    /// <summary>Whether it counts only when no other rule does.</summary>
    public bool IsLast { get; init; }

    /// <summary>Whether it only says why no cause can be found.</summary>
    public bool IsUnknown { get; init; }

    /// <summary>Whether it may be true although the node has delivered the entry.</summary>
    public bool IsAboutDelivered => Stage is DiagnosisStage.Entry or DiagnosisStage.Delivery;

    /// <summary>Applies all rules, and decides.</summary>
    public static EntryDiagnosis Diagnose(DiagnosisFacts facts)
    {
        var found = Matching(facts, isLast: false);
        if (found.IsEmpty && !facts.IsThere(EntryState.Delivered))
        {
            found = Matching(facts, isLast: true);
        }

        var verdict = found.Any(f => !f.Rule.IsUnknown) ? DiagnosisVerdict.CauseFound
            : facts.IsThere(EntryState.Delivered) ? DiagnosisVerdict.Delivered
            : DiagnosisVerdict.Unknown;
        return new(
            verdict, facts.Node, facts.Route, [.. found.Select(f => f.Finding)],
            Enum.GetValues<DiagnosisStage>().ToImmutableSortedDictionary(
                stage => stage, stage => StateOf(stage, facts, found)));
    }

    private static ImmutableArray<(DiagnosisRule Rule, DiagnosisFinding Finding)> Matching(
        DiagnosisFacts facts, bool isLast) =>
    [
        .. from rule in DiagnosisRules.All
           where rule.IsLast == isLast
               && (!facts.IsThere(EntryState.Delivered) || rule.IsAboutDelivered)
           let evidence = rule.Evidence(facts)
           where evidence is not null
           orderby rule.Stage
           select (rule, new DiagnosisFinding(
               rule.Code, rule.Stage, rule.Cause, evidence, rule.Who, rule.Command(facts))
           {
               IsCommandForThisNode = rule.RunsHere(facts),
           }),
    ];

    private static StageState StateOf(
        DiagnosisStage stage, DiagnosisFacts facts,
        ImmutableArray<(DiagnosisRule Rule, DiagnosisFinding Finding)> found) =>
        found.Any(f => f.Rule.Stage == stage && !f.Rule.IsUnknown) ? StageState.Failed
        : stage < Reached(facts) ? StageState.Ok
        : StageState.Unknown;

    /// <summary>The first stage that the entry is not known to have passed.</summary>
    private static DiagnosisStage Reached(DiagnosisFacts facts) => facts.Theirs.State switch
    {
        EntryState.Delivered => DiagnosisStage.Delivery + 1,
        EntryState.Waiting => DiagnosisStage.Delivery,
        EntryState.NotConnected or EntryState.NotAnswered => DiagnosisStage.Connection,
        _ when facts.Theirs.IsReport => DiagnosisStage.Transfer,
        _ => DiagnosisStage.Access,
    };
}
