using System.Reflection;
using Mono.Cecil;

namespace Gossip.Tests;

/// <summary>
/// Checks that the quick tier needs no child process, and so no browser or database server either.
/// The tests of the command, Gossip.AspNetCore and Gossip.FusionCache compile this file too.
/// </summary>
[Slow]
public sealed class TierTests
{
    [Fact]
    public void Every_test_class_that_starts_a_process_is_tagged_as_slow()
    {
        var assembly = typeof(TierTests).Assembly;
        using var module = ModuleDefinition.ReadModule(assembly.Location);
        var starting = assembly.GetExportedTypes()
            .Where(type => !type.IsAbstract && type.GetMethods().Any(IsTest))
            .Where(type => CanStartProcess(module.GetType(type.FullName!.Replace('+', '/'))))
            .ToList();

        // These projects start processes, so finding none would mean that the search is broken.
        if (assembly.GetName().Name is "Gossip.Tests" or "Gossip.Host.Tests")
        {
            Assert.NotEmpty(starting);
        }

        var untagged = starting.Where(type => !type.IsDefined(typeof(SlowAttribute))).ToList();
        Assert.True(untagged.Count == 0, $"Add [Slow] to:\n{string.Join('\n', untagged)}");
        Assert.DoesNotContain(
            starting.SelectMany(type => type.GetMethods()),
            method => method.IsDefined(typeof(QuickAttribute)));
    }

    private static bool IsTest(MethodInfo method) => method.IsDefined(typeof(FactAttribute));

    /// <summary>Follows the calls within the test assembly, from a class and its fixtures.
    /// </summary>
    private static bool CanStartProcess(TypeDefinition tests)
    {
        var fixtures = tests.Interfaces.Select(i => i.InterfaceType).OfType<GenericInstanceType>()
            .SelectMany(fixture => fixture.GenericArguments);
        var pending = new Stack<MethodDefinition>(fixtures.Append(tests).SelectMany(MethodsOf));
        var seen = pending.ToHashSet();
        while (pending.TryPop(out var method))
        {
            var calls = (method.Body?.Instructions ?? [])
                .Select(instruction => instruction.Operand).OfType<MethodReference>().ToList();
            if (calls.Any(StartsProcess))
            {
                return true;
            }

            foreach (var next in calls.SelectMany(TargetsOf).Concat(BodyOf(method)).Where(seen.Add))
            {
                pending.Push(next);
            }
        }

        return false;
    }

    private static bool StartsProcess(MethodReference call) =>
        (call.DeclaringType.FullName, call.Name) is ("System.Diagnostics.Process", "Start")
            or ("Microsoft.Playwright.Playwright", "CreateAsync");

    /// <summary>Any method of a new object may be called through an interface.</summary>
    private static IEnumerable<MethodDefinition> TargetsOf(MethodReference call) =>
        MethodsOf(call.DeclaringType).Where(method => call.Name == method.Name
            || (call.Name == ".ctor" && method.IsVirtual));

    /// <summary>The compiler moves the body of an asynchronous method into a type.</summary>
    private static IEnumerable<MethodDefinition> BodyOf(MethodDefinition method) =>
        method.CustomAttributes
            .Where(a => a.AttributeType.Name.Contains("StateMachine", StringComparison.Ordinal))
            .SelectMany(a => MethodsOf((TypeReference)a.ConstructorArguments[0].Value));

    private static IEnumerable<MethodDefinition> MethodsOf(TypeReference? type) =>
        type?.GetElementType() is TypeDefinition own
            ? own.Methods.Concat(MethodsOf(own.BaseType))
            : [];
}
