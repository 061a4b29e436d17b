import { isObject } from "./json.js";
import type { Inherited, Value } from "./queries.js";
import { textOf } from "./url.js";

type Bounds<K> = K extends "boolean" | "exists" ? unknown : { gt?: Value<K>; gte?: Value<K>; lt?: Value<K>; lte?: Value<K> };
type Prefix<K> = K extends "text" | "any" ? { prefix?: string } : unknown;
type Operators<K> = { eq?: Value<K>; in?: readonly Value<K>[]; exists?: boolean } & Bounds<K> & Prefix<K>;
type Positive<K> = Value<K> | readonly Value<K>[] | Operators<K>;

/** A value, a list of values, or operators that must all hold. `not` negates a value, a list or one operator. */
export type Condition<K> = Value<K> | readonly Value<K>[] | (Operators<K> & { not?: Positive<K> });

/** Conditions by path. S has the kind of each path. */
export type Filter<S> = { readonly [P in keyof S]?: Condition<S[P]> | Inherited<P> };

const bounds = new Map([["gt", ">"], ["gte", ">="], ["lt", "<"], ["lte", "<="]]);

/** Returns the parameter filter. It quotes every path and value, so no text can add a condition. */
export function filterText(filter: unknown): string {
  const conditions: string[] = [];
  for (const part of Array.isArray(filter) ? (filter as unknown[]) : [filter]) {
    if (!isPlain(part)) throw new TypeError('filter: want an object such as {status: "paid"}, or a list of them');
    for (const [path, condition] of Object.entries(part)) conditions.push(...conditionsOf(path, condition, false));
  }
  return conditions.join(" ");
}

/** Reports whether a value is an object that has its content in its members, unlike a Date, a Map or a Set. */
export function isPlain(value: unknown): value is Record<string, unknown> {
  return isObject(value) && Object.prototype.toString.call(value) === "[object Object]";
}

function conditionsOf(path: string, condition: unknown, negated: boolean): string[] {
  if (!isPlain(condition)) return operatorOf(path, Array.isArray(condition) ? "in" : "eq", condition, negated);
  const operators = Object.entries(condition);
  if (operators.length === 0) throw new TypeError(`filter ${path}: want an operator, such as {gte: 1}`);
  if (negated && operators.length > 1) throw new TypeError(`filter ${path}: "not" takes one operator, because filters have no "or"`);
  return operators.flatMap(([operator, operand]) => operatorOf(path, operator, operand, negated));
}

function operatorOf(path: string, operator: string, operand: unknown, negated: boolean): string[] {
  const field = (not: boolean) => (not ? "-" : "") + quote(path);
  const value = (v: unknown) => {
    if (v === null) throw new TypeError(`filter ${path}: null equals nothing; write {exists: false}`);
    return quote(textOf(v, `filter ${path}`));
  };
  switch (operator) {
    case "not":
      return conditionsOf(path, operand, !negated);
    case "eq":
      return [`${field(negated)}:${value(operand)}`];
    case "prefix":
      return [`${field(negated)}:${value(operand)}*`];
    case "exists":
      if (typeof operand !== "boolean") throw new TypeError(`filter ${path}: "exists" takes true or false`);
      return [`${field(operand === negated)}:*`];
    case "in":
      if (!Array.isArray(operand)) throw new TypeError(`filter ${path}: "in" takes a list`);
      if (operand.length > 0) return [`${field(negated)}:${Array.from(operand, value).join(",")}`];
      return negated ? [] : [`${field(false)}:*`, `${field(true)}:*`]; // the syntax has no empty list
  }
  const bound = bounds.get(operator);
  if (bound === undefined) {
    throw new TypeError(`filter ${path}: unknown operator "${operator}"; want eq, in, gt, gte, lt, lte, prefix, exists or not`);
  }
  return [field(negated) + bound + value(operand)];
}

/** Returns a path or a value in quotes. */
export function quote(text: string): string {
  return `"${text.replace(/["\\]/g, "\\$&")}"`;
}
