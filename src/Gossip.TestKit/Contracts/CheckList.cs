using System.Reflection;

namespace Gossip.TestKit.Contracts;

/// <summary>The checks of a contract: the public asynchronous methods of its classes.</summary>
internal sealed class CheckList(params Type[] classes)
{
    private readonly Dictionary<string, MethodInfo> _methods = classes
        .SelectMany(type => type.GetMethods(
            BindingFlags.Public | BindingFlags.Instance | BindingFlags.DeclaredOnly))
        .Where(method => method.ReturnType == typeof(Task))
        .ToDictionary(method => method.Name);

    public IReadOnlyList<string> Names => [.. _methods.Keys.Order(StringComparer.Ordinal)];

    /// <summary>Runs a check outside the synchronization context of the test framework.</summary>
    public static Task RunAsync(MethodInfo check, object instance) =>
        Task.Run(check.CreateDelegate<Func<Task>>(instance));

    public MethodInfo Find(string check) => _methods.GetValueOrDefault(check)
        ?? throw new ArgumentException(
            $"The contract has no check named '{check}'. Use a name from Checks.", nameof(check));
}
