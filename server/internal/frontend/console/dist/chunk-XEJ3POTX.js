import{a as o,b as r,c as m}from"./chunk-IFPKQTF2.js";import"./app.js";export{r as Unbound,m as UnboundPage,o as unboundText};
