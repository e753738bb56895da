using System.Reflection;

namespace Gossip.NodeSimulation;

/// <summary>
/// Something that must happen for a check to mean anything. Declare it as a static field of any
/// class. A long run fails if it never occurs.
/// </summary>
internal sealed record Situation(string Text)
{
    private const BindingFlags AnyStatic =
        BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic;

    public static IEnumerable<Situation> All => typeof(Situation).Assembly.GetTypes()
        .SelectMany(type => type.GetFields(AnyStatic))
        .Where(declared => declared.FieldType == typeof(Situation))
        .Select(declared => (Situation)declared.GetValue(null)!)
        .Concat(Fault.All.SelectMany(fault => new[] { fault.Injected, fault.Overlapped }))
        .Concat(Enum.GetValues<Moment>().Select(Triggers.SituationOf));
}
