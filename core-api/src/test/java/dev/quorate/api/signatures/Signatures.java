/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.signatures;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apiguardian.api.API;

/**
 * States what a type offers to programs, one fact per line. A program keeps working, as source and as compiled classes,
 * while all facts hold that were true when it was written. Members that the JDK declares are left out, because they
 * depend on its version.
 */
public final class Signatures {
    /** Prefix of the line with all methods that a subtype must implement. */
    private static final String REQUIRES = "requires ";

    private static final Set<String> OF_OBJECT = Set.of("equals(Object)", "hashCode()", "toString()");

    private Signatures() {}

    public static SortedSet<String> of(Class<?> type) {
        SortedSet<String> facts = new TreeSet<>();
        facts.add((type.isInterface() ? "interface" : "class") + variables(type.getTypeParameters()));
        addSupertypes(type, facts);
        members(type).forEach(member -> facts.add(describe(member)));
        if (type.isRecord()) {
            facts.add(components(type));
        }
        if (!type.isSealed() && !Modifier.isFinal(type.getModifiers())) {
            List<String> required = methods(type)
                    .filter(method -> Modifier.isAbstract(method.getModifiers()))
                    .map(method -> method.getName() + parameters(method.getParameterTypes()))
                    .filter(method -> !OF_OBJECT.contains(method))
                    .distinct()
                    .sorted()
                    .toList();
            facts.add(REQUIRES + (required.isEmpty() ? "nothing" : String.join("; ", required)));
            if (type.isInterface() && required.size() == 1) {
                facts.add("lambda " + required.get(0));
            }
        }
        return facts;
    }

    /** Returns whether an earlier fact about a type follows from its current facts. */
    public static boolean holds(String earlier, Set<String> current) {
        return current.contains(earlier)
                || (earlier.startsWith(REQUIRES)
                        && current.stream()
                                .anyMatch(fact -> fact.startsWith(REQUIRES)
                                        && required(earlier).containsAll(required(fact))));
    }

    /** A record pattern lists all components in their order, including the internal ones. */
    private static String components(Class<?> type) {
        return Arrays.stream(type.getRecordComponents())
                .map(component -> isInternal(component.getAccessor())
                        ? "internal"
                        : name(component.getGenericType()) + " " + component.getName())
                .collect(Collectors.joining(", ", "components(", ")"));
    }

    private static List<String> required(String fact) {
        String methods = fact.substring(REQUIRES.length());
        return methods.equals("nothing") ? List.of() : List.of(methods.split("; "));
    }

    private static void addSupertypes(Class<?> type, Set<String> facts) {
        Stream.concat(Stream.ofNullable(type.getGenericSuperclass()), Arrays.stream(type.getGenericInterfaces()))
                .filter(parent -> parent != Object.class)
                .forEach(parent -> facts.add("is " + name(parent)));
        Stream.concat(Stream.ofNullable(type.getSuperclass()), Arrays.stream(type.getInterfaces()))
                .filter(Signatures::isOurs)
                .forEach(parent -> addSupertypes(parent, facts));
    }

    private static Stream<Method> methods(Class<?> type) {
        return Stream.concat(Arrays.stream(type.getMethods()), Arrays.stream(type.getDeclaredMethods()))
                .distinct();
    }

    private static Stream<Member> members(Class<?> type) {
        return Stream.of(methods(type), Arrays.stream(type.getFields()), Arrays.stream(type.getDeclaredConstructors()))
                .<Member>flatMap(members -> members)
                .filter(member -> (member.getModifiers() & (Modifier.PUBLIC | Modifier.PROTECTED)) != 0)
                .filter(member -> !member.isSynthetic()
                        && !isInternal((AnnotatedElement) member)
                        && isOurs(member.getDeclaringClass()))
                .filter(member -> !(member instanceof Method method
                        && OF_OBJECT.contains(method.getName() + parameters(method.getParameterTypes()))));
    }

    public static boolean isInternal(AnnotatedElement element) {
        API mark = element.getAnnotation(API.class);
        return mark != null && mark.status() == API.Status.INTERNAL;
    }

    private static boolean isOurs(Class<?> type) {
        return type.getName().startsWith("dev.quorate.");
    }

    private static String describe(Member member) {
        String modifiers = Modifier.toString(member.getModifiers() & (Modifier.PROTECTED | Modifier.STATIC));
        String suffix = modifiers.isEmpty() ? "" : " [" + modifiers + "]";
        if (member instanceof Field field) {
            return "." + field.getName() + ": " + name(field.getGenericType()) + suffix;
        }
        Executable code = (Executable) member;
        String checked = Arrays.stream(code.getExceptionTypes())
                .filter(thrown -> !RuntimeException.class.isAssignableFrom(thrown))
                .map(thrown -> " throws " + name(thrown))
                .sorted()
                .collect(Collectors.joining());
        return (code instanceof Constructor<?> ? "new" : "." + code.getName())
                + variables(code.getTypeParameters())
                + parameters(code.getGenericParameterTypes())
                + (code.isVarArgs() ? "..." : "")
                + (code instanceof Method method ? ": " + name(method.getGenericReturnType()) : "")
                + checked
                + suffix;
    }

    private static String variables(TypeVariable<?>[] variables) {
        return Arrays.stream(variables)
                .map(variable -> "<" + variable.getName()
                        + parameters(variable.getBounds()).replace("(Object)", "") + ">")
                .collect(Collectors.joining());
    }

    private static String parameters(Type[] types) {
        return Arrays.stream(types).map(Signatures::name).collect(Collectors.joining(", ", "(", ")"));
    }

    /** Returns the name of a type without the prefixes that most types have. */
    public static String name(Type type) {
        return type.getTypeName().replaceAll("dev\\.quorate\\.|java\\.(lang|util|util\\.concurrent)\\.(?=[A-Z])", "");
    }
}
