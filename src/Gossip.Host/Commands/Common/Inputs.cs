using System.CommandLine;
using System.CommandLine.Parsing;

namespace Gossip.Host.Commands;

/// <summary>Declares the arguments and options of commands.</summary>
internal static class Inputs
{
    public static Argument<string> Argument(string name, string description) =>
        new(name) { Description = description };

    /// <summary>Declares an argument that is null when it is left out.</summary>
    public static Argument<string?> OptionalArgument(string name, string description) =>
        new(name) { Arity = ArgumentArity.ZeroOrOne, Description = description };

    /// <param name="name">Name with its hyphens.</param>
    /// <param name="value">Name of the value in the help; null: the option's own.</param>
    /// <param name="description">Text for the help.</param>
    public static Option<T> Option<T>(string name, string? value, string description) =>
        new(name) { HelpName = value, Description = description };

    /// <summary>Declares an option with a default, which the help shows.</summary>
    public static Option<T> Option<T>(
        string name, string? value, string description, T initial) =>
        new(name)
        {
            HelpName = value,
            Description = description,
            DefaultValueFactory = _ => initial,
        };

    public static Option<bool> Flag(string name, string description) =>
        new(name) { Description = description };

    /// <summary>Why a value of --count is refused; null when it is not.</summary>
    public static string? AtLeastOne(long? count) => count < 1
        ? "--count must be at least 1." : null;

    /// <summary>
    /// Refuses U+FFFD in a command that stores its arguments as data, because .NET puts that
    /// character in place of bytes that are not UTF-8.
    /// </summary>
    public static Command RequireUtf8(this Command command)
    {
        command.Validators.Add(result =>
        {
            if (result.Children.SelectMany(child => child.Tokens).FirstOrDefault(
                token => token.Value.Contains('\uFFFD', StringComparison.Ordinal)) is { } damaged)
            {
                result.AddError(
                    $"The argument '{damaged.Value}' is not valid UTF-8, or contains U+FFFD. "
                    + "Convert it, for example with iconv, or set the terminal to UTF-8.");
            }
        });
        return command;
    }

    /// <summary>Refuses every value but these.</summary>
    public static Option<string> AcceptOnly(this Option<string> option, params string[] values)
    {
        option.AcceptOnlyFromAmong(values);
        return option;
    }

    /// <summary>Refuses each value for which <paramref name="refusal"/> gives a reason.</summary>
    public static Option<T> Check<T>(this Option<T> option, Func<T, string?> refusal)
    {
        option.Validators.Add(result =>
        {
            Check(result, result.GetValueOrDefault<T>, refusal);
        });
        return option;
    }

    /// <summary>Refuses each value for which <paramref name="refusal"/> gives a reason.</summary>
    public static Argument<T> Check<T>(this Argument<T> argument, Func<T, string?> refusal)
    {
        argument.Validators.Add(result =>
        {
            Check(result, result.GetValueOrDefault<T>, refusal);
        });
        return argument;
    }

    private static void Check<T>(SymbolResult result, Func<T?> value, Func<T, string?> refusal)
    {
        try
        {
            if (refusal(value()!) is { } reason)
            {
                result.AddError(reason);
            }
        }
        catch (InvalidOperationException)
        {
            // No T at all, such as a word for a number: the parser refuses it by itself.
        }
    }
}
