import{a as o,b as r,c as m}from"./chunk-3KWISXWG.js";import"./app.js";export{r as Unbound,m as UnboundPage,o as unboundText};
