using Xunit.Abstractions;
using Xunit.Sdk;

namespace Gossip.Tests.Storage;

/// <summary>A fact that is skipped in classes that need PostgreSQL, where there is none.</summary>
[AttributeUsage(AttributeTargets.Method)]
[XunitTestCaseDiscoverer("Gossip.Tests.Storage.StoreFactDiscoverer", "Gossip.Tests")]
public sealed class StoreFactAttribute : FactAttribute;

/// <summary>Decides by the class that runs a fact, which may have inherited it.</summary>
public sealed class StoreFactDiscoverer(IMessageSink messages) : FactDiscoverer(messages)
{
    /// <summary>Returns a skipped test if the method cannot run here, or else null.</summary>
    internal static IXunitTestCase? Skipped(IMessageSink sink, ITestMethod testMethod) =>
        PostgresServer.Programs is null && testMethod.TestClass.Class.ToRuntimeType()
            .IsAssignableTo(typeof(IClassFixture<PostgresServer>))
            ? new XunitSkippedDataRowTestCase(
                sink, TestMethodDisplay.ClassAndMethod, default, testMethod,
                "There is no PostgreSQL server: apt-get install postgresql")
            : null;

    protected override IXunitTestCase CreateTestCase(
        ITestFrameworkDiscoveryOptions discoveryOptions, ITestMethod testMethod,
        IAttributeInfo factAttribute) => Skipped(DiagnosticMessageSink, testMethod)
        ?? base.CreateTestCase(discoveryOptions, testMethod, factAttribute);
}
